using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ShardedKv.Actors.Certificates;

/// <summary>The authorities whose certificates are trusted. Each may be a root or an intermediate authority.</summary>
/// <remarks>
/// .NET only trusts a chain that ends in a self-signed certificate. So the chain is judged here, from the node's
/// certificate up to the first listed authority; what lies above that authority does not count.
/// </remarks>
/// <param name="intermediates">Not trusted. They complete the chain of a peer that sends none.</param>
internal sealed class Authorities(
    X509Certificate2Collection trusted, X509Certificate2Collection intermediates, CertificatePurpose purpose)
{
    private const X509ChainStatusFlags NoRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>The same authorities, for certificates with another purpose.</summary>
    public Authorities For(CertificatePurpose other) => new(trusted, intermediates, other);

    /// <summary>Builds chains without downloading anything: a stranger's certificate would say from where.</summary>
    public X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(trusted);
        policy.ExtraStore.AddRange(trusted);
        policy.ExtraStore.AddRange(intermediates);
        foreach (var use in purpose.Uses)
        {
            policy.ApplicationPolicy.Add(new Oid(use));
        }

        return policy;
    }

    /// <param name="chain">Built with <see cref="Policy"/>.</param>
    /// <returns>Why the chain is not trusted for the purpose, or null if it is.</returns>
    public string? Fault(X509Chain chain)
    {
        var path = PathOf(chain);
        if (path.Count == 0)
        {
            var issuer = chain.ChainElements.Count > 0 ? chain.ChainElements[^1].Certificate.Issuer : "";
            return $"its chain ends at the issuer {PeerCertificate.Shown(issuer)}, "
                + $"which is not in {purpose.Section}.authority";
        }

        foreach (var element in path)
        {
            var faults = element.ChainElementStatus
                .Aggregate(X509ChainStatusFlags.NoError, (all, one) => all | one.Status);
            if (element == path[^1])
            {
                // OpenSSL does not look at the dates of the last certificate of a chain without a root.
                var (now, authority) = (chain.ChainPolicy.VerificationTime, element.Certificate);
                faults &= ~NoRoot;
                faults |= now < authority.NotBefore || now > authority.NotAfter ? X509ChainStatusFlags.NotTimeValid : 0;
            }

            if (Fault(element.Certificate, faults) is { } fault)
            {
                return $"{PeerCertificate.Shown(element.Certificate.Subject)} {fault}";
            }
        }

        return null;
    }

    /// <returns>The chain up to and including its first trusted authority; empty if it has none.</returns>
    public List<X509ChainElement> PathOf(X509Chain chain)
    {
        var elements = chain.ChainElements.ToList();
        var last = elements.FindIndex(element => trusted.Any(
            authority => authority.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span)));
        return elements[..(last + 1)];
    }

    private string? Fault(X509Certificate2 certificate, X509ChainStatusFlags faults) => faults switch
    {
        X509ChainStatusFlags.NoError => null,
        _ when faults.HasFlag(X509ChainStatusFlags.NotSignatureValid) => "was not signed by the issuer that it names",
        _ when faults.HasFlag(X509ChainStatusFlags.NotTimeValid) =>
            $"is only valid from {certificate.NotBefore.ToUniversalTime():u} "
            + $"to {certificate.NotAfter.ToUniversalTime():u}",
        _ when faults.HasFlag(X509ChainStatusFlags.InvalidBasicConstraints) => "is not allowed to issue this chain",
        _ when faults.HasFlag(X509ChainStatusFlags.NotValidForUsage) => $"does not allow {purpose.UsesInWords}",
        _ => $"fails the check {faults}",
    };
}
