using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Certificates;

/// <summary>A directory that holds a certificate authority and the certificates that it has issued.</summary>
/// <remarks>
/// A renewal keeps the private key. Only one file changes then, so no reader can see a certificate with the wrong key.
/// Every expected failure is a <see cref="UsageException"/> whose message names the remedy.
/// </remarks>
internal sealed class CertificateDirectory(string directory)
{
    public const int AuthorityDaysDefault = 3_650;
    public const int DaysDefault = 365;

    /// <summary>The limit of a common name in RFC 5280.</summary>
    private const int NameLengthMax = 64;

    private readonly string _directory = Path.GetFullPath(directory);

    public CertificatePaths Authority => PathsOf("authority");

    public CertificatePaths Node(string name) => PathsOf($"node-{Checked(name)}");

    public CertificatePaths Client(string user) => PathsOf($"client-{Checked(user)}");

    public static DateTimeOffset ExpiryOf(CertificatePaths paths) => Explained(paths, () =>
    {
        using var certificate = Read(paths);
        return new DateTimeOffset(certificate.NotAfter.ToUniversalTime());
    });

    public CertificatePaths CreateAuthority(int days = AuthorityDaysDefault) =>
        Create(Authority, isOfNode: false, key => SigningAuthority.Create(key, days));

    /// <param name="hosts">The host names and IP addresses by which clients and other nodes reach the node.</param>
    public CertificatePaths CreateNode(string name, IReadOnlyList<string> hosts, int days = DaysDefault) => Create(
        Node(name), isOfNode: true, key => Issue(CertificateRequests.Node(name, hosts, new PublicKey(key)), days));

    public CertificatePaths CreateClient(string user, int days = DaysDefault) =>
        Create(Client(user), isOfNode: false, key => Issue(CertificateRequests.Client(user, new PublicKey(key)), days));

    public CertificatePaths RenewAuthority(int days = AuthorityDaysDefault) => Renew(Authority, _ =>
    {
        using var authority = SigningAuthority.Open(Authority);
        return authority.Renew(days);
    });

    /// <param name="hosts">If this is empty, the certificate keeps its hosts.</param>
    public CertificatePaths RenewNode(string name, IReadOnlyList<string> hosts, int days = DaysDefault) =>
        Renew(Node(name), old =>
        {
            var named = hosts.Count > 0 ? hosts : CertificateRequests.HostsOf(old);
            return Issue(CertificateRequests.Node(name, named, old.PublicKey), days);
        });

    public CertificatePaths RenewClient(string user, int days = DaysDefault) =>
        Renew(Client(user), old => Issue(CertificateRequests.Client(user, old.PublicKey), days));

    private CertificatePaths Create(
        CertificatePaths paths, bool isOfNode, Func<ECDsa, string> certify) => Explained(paths, () =>
    {
        if (paths.Exists)
        {
            throw new UsageException(
                $"{paths.Certificate} or its key already exists. Use --renew to extend the certificate, "
                + "or remove both files to get a new key.",
                ExitCode.Failed);
        }

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var certificate = certify(key);
        Directory.CreateDirectory(_directory);
        PemFile.WriteKey(paths.Key, key.ExportPkcs8PrivateKeyPem(), isOfNode);
        PemFile.WriteCertificate(paths.Certificate, certificate, overwrite: false);
        return paths;
    });

    /// <summary>Replaces the first certificate of the file, and keeps any that were appended to it.</summary>
    private static CertificatePaths Renew(CertificatePaths paths, Func<X509Certificate2, string> certify) =>
        Explained(paths, () =>
        {
            if (!File.Exists(paths.Certificate))
            {
                throw new UsageException(
                    $"{paths.Certificate} does not exist. Leave out --renew to create it.", ExitCode.Failed);
            }

            // Windows and macOS also find the file of "bob" for "Bob", who is another user.
            if (!Directory.EnumerateFiles(Path.GetDirectoryName(paths.Certificate)!).Select(Path.GetFileName)
                .Contains(Path.GetFileName(paths.Certificate)))
            {
                throw new UsageException(
                    $"{paths.Certificate} exists only in another letter case. Use the name's exact spelling.",
                    ExitCode.Failed);
            }

            using var old = Read(paths);
            var text = File.ReadAllText(paths.Certificate);
            var first = PemEncoding.Find(text);
            if (text[first.Label] != "CERTIFICATE")
            {
                throw new CryptographicException("The file must begin with the certificate.");
            }

            PemFile.WriteCertificate(paths.Certificate, certify(old) + text[first.Location.End..], overwrite: true);
            return paths;
        });

    private string Issue(CertificateRequest request, int days)
    {
        using var authority = Explained(Authority, () => SigningAuthority.Open(Authority));
        return authority.Issue(request, days);
    }

    private CertificatePaths PathsOf(string stem) =>
        new(Path.Combine(_directory, $"{stem}.pem"), Path.Combine(_directory, $"{stem}.key"));

    private static X509Certificate2 Read(CertificatePaths paths) =>
        X509Certificate2.CreateFromPem(File.ReadAllText(paths.Certificate));

    private static string Checked(string name) =>
        name.Length is > 0 and <= NameLengthMax
        && name.All(character => char.IsAsciiLetterOrDigit(character) || character is '.' or '_' or '-' or '@' or '+')
            ? name
            : throw new UsageException(
                $"'{name}' cannot be used as a name. Use 1 to {NameLengthMax} letters, digits and the signs . _ - @ +");

    private static T Explained<T>(CertificatePaths paths, Func<T> work)
    {
        try
        {
            return work();
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new UsageException($"Cannot use {paths.Certificate} or its key: {failure.Message}", ExitCode.Failed);
        }
    }
}
