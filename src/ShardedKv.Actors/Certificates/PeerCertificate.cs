using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace ShardedKv.Actors.Certificates;

/// <summary>Says who is not let in, and why.</summary>
internal static class PeerCertificate
{
    private const int SubjectLengthMax = 200;

    /// <param name="built">Only supplies the certificates that the peer sent. The chain is built again.</param>
    /// <returns>Null: it is another node.</returns>
    public static string? Refusal(
        X509Certificate? certificate, X509Chain? built, SslPolicyErrors errors, bool checksHostNames, Authorities trust)
    {
        if (certificate is not X509Certificate2 shown || errors.HasFlag(SslPolicyErrors.RemoteCertificateNotAvailable))
        {
            return "it presented no certificate";
        }

        using var chain = new X509Chain { ChainPolicy = trust.Policy() };
        chain.ChainPolicy.ExtraStore.AddRange(built?.ChainPolicy.ExtraStore ?? []);
        chain.Build(shown);
        if (trust.Fault(chain) is { } fault)
        {
            return $"its certificate ({Shown(shown.Subject)}) is not trusted: {fault}";
        }

        return checksHostNames && errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
            ? $"its certificate ({Shown(shown.Subject)}) does not match the host name used to reach it, "
                + $"which {TlsSettings.Section}.check-host-names requires"
            : null;
    }

    /// <summary>Shortened and without control characters, since anybody may have written it.</summary>
    public static string Shown(string subject) =>
        string.Concat(subject.Take(SubjectLengthMax).Select(character => char.IsControl(character) ? '?' : character));
}
