namespace ShardedKv.Cli.Certificates;

/// <summary>The full paths of a certificate and of its private key. Both are PEM files.</summary>
internal sealed record CertificatePaths(string Certificate, string Key)
{
    /// <summary>Whether at least one of the two files exists.</summary>
    public bool Exists => Path.Exists(Certificate) || Path.Exists(Key);
}
