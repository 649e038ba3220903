using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace ShardedKv.Actors.Certificates;

/// <summary>What a node shows to the others, and whose certificates it takes from them.</summary>
internal sealed class NodeCertificate
{
    private const string Pem = "-----BEGIN ";

    private NodeCertificate(
        X509Certificate2 own,
        X509Certificate2Collection between,
        Authorities authorities,
        CertificatePurpose purpose,
        DateTimeOffset now)
    {
        (Own, Authorities) = (own, authorities);
        (Expiry, var distrust) = CheckChain(own, authorities, purpose, now);
        IsOfAuthority = distrust is null;

        // An HTTPS certificate may come from a public authority, while the configured one is for clients.
        Distrust = purpose.IsBetweenNodes ? distrust : null;
        Shown = SslStreamCertificateContext.Create(own, between, offline: true);
    }

    public Authorities Authorities { get; }

    public CertificateExpiry Expiry { get; }

    /// <summary>Why the node's own authorities would not admit it; null if they would. It does not stop a start,
    /// because the other nodes may trust more authorities, such as one for client nodes.</summary>
    public string? Distrust { get; }

    /// <summary>Whether the configured authorities verify this certificate.</summary>
    public bool IsOfAuthority { get; }

    public X509Certificate2 Own { get; }

    /// <summary>With what lies between it and its authority.</summary>
    public SslStreamCertificateContext Shown { get; }

    /// <param name="certificate">The contents of the files that the settings name.</param>
    /// <param name="key">Those of the certificate again when it has no file of its own.</param>
    /// <exception cref="CryptographicException">They are not what they have to be, or do not belong together.</exception>
    public static NodeCertificate Load(
        byte[] certificate, byte[] key, byte[] authority, TlsSettings settings, DateTimeOffset now)
    {
        var (password, purpose) = (settings.Password, settings.Purpose);
        var (own, between) = IsPem(certificate) ? FromPem(certificate, key, password) : FromPfx(certificate, password);
        Check(own, purpose, now);
        var trusted = new X509Certificate2Collection();
        trusted.ImportFromPem(Encoding.UTF8.GetString(authority));
        if (trusted.Count == 0 && settings.Authority.Length > 0)
        {
            throw new CryptographicException("The authority file contains no PEM certificate.");
        }

        var authorities = new Authorities(trusted, between, purpose);
        return new NodeCertificate(own, [.. between, .. trusted], authorities, purpose, now);
    }

    /// <summary>Builds the node's own chain as the other nodes will.</summary>
    private static (CertificateExpiry Expiry, string? Distrust) CheckChain(
        X509Certificate2 own, Authorities authorities, CertificatePurpose purpose, DateTimeOffset now)
    {
        using var chain = new X509Chain { ChainPolicy = authorities.Policy() };
        chain.ChainPolicy.VerificationTime = now.LocalDateTime;
        chain.Build(own);
        var path = authorities.PathOf(chain);
        var distrust = authorities.Fault(chain) is { } fault
            ? $"nodes with the same authority file refuse the node's certificate: {fault}"
            : null;
        if (path.Count == 0)
        {
            distrust += ". Append the missing intermediate certificates to the certificate's file, or add the issuer's "
                + "certificate to the authority's file";
            path = [.. chain.ChainElements];
        }

        var first = path.Skip(1).Select(element => element.Certificate).Prepend(own).MinBy(one => one.NotAfter)!;
        var which = ReferenceEquals(first, own) ? purpose.Certificate : "the certificate of the authority";
        var name = $"{which} {PeerCertificate.Shown(first.Subject)}";
        return (new(name, first.NotAfter.ToUniversalTime()) { Purpose = purpose }, distrust);
    }

    private static bool IsPem(byte[] file) => file.AsSpan().IndexOf(Encoding.ASCII.GetBytes(Pem)) >= 0;

    private static (X509Certificate2 Own, X509Certificate2Collection Between) FromPem(byte[] certificate, byte[] key, string password)
    {
        var (text, keyText) = (Encoding.UTF8.GetString(certificate), Encoding.UTF8.GetString(key));
        var own = password.Length > 0 ? X509Certificate2.CreateFromEncryptedPem(text, keyText, password) : X509Certificate2.CreateFromPem(text, keyText);
        if (OperatingSystem.IsWindows())
        {
            // Its TLS does not take keys that no store has seen.
            using var unseen = own;
            own = X509CertificateLoader.LoadPkcs12(unseen.Export(X509ContentType.Pfx), password: null);
        }

        var between = new X509Certificate2Collection();
        between.ImportFromPem(text);
        return (own, between);
    }

    private static (X509Certificate2 Own, X509Certificate2Collection Between) FromPfx(byte[] file, string password)
    {
        var all = X509CertificateLoader.LoadPkcs12Collection(file, password);
        var own = all.FirstOrDefault(certificate => certificate.HasPrivateKey)
            ?? throw new CryptographicException("The certificate file contains no private key.");
        return (own, all);
    }

    /// <summary>The others would find it, one after the other, and say it in their logs.</summary>
    private static void Check(X509Certificate2 own, CertificatePurpose purpose, DateTimeOffset now)
    {
        if (now > own.NotAfter || now < own.NotBefore)
        {
            throw new CryptographicException(
                $"The certificate is valid from {own.NotBefore.ToUniversalTime():u} to "
                + $"{own.NotAfter.ToUniversalTime():u}, but the time is now {now:u}.");
        }

        var uses = own.Extensions.OfType<X509EnhancedKeyUsageExtension>().FirstOrDefault()?.EnhancedKeyUsages.Cast<Oid>().Select(use => use.Value).ToArray();
        if (uses is not null && purpose.Uses.Except(uses).Any())
        {
            var reason = purpose.IsBetweenNodes ? ", because nodes connect to each other in both directions" : "";
            throw new CryptographicException($"The certificate must allow {purpose.UsesInWords}{reason}.");
        }
    }
}
