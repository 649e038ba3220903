namespace ShardedKv.Actors.Certificates;

/// <summary>What a certificate is checked for, and the words that messages use for it.</summary>
/// <param name="Section">The settings section that names the files.</param>
/// <param name="Uses">The extended key usages that the certificate must all allow.</param>
/// <param name="UsesInWords">The same, for messages.</param>
/// <param name="Certificate">What messages call the certificate.</param>
/// <param name="Connections">What messages call the connections that use it.</param>
internal sealed record CertificatePurpose(
    string Section, IReadOnlyList<string> Uses, string UsesInWords, string Certificate, string Connections)
{
    public const string ServerUse = "1.3.6.1.5.5.7.3.1";
    public const string ClientUse = "1.3.6.1.5.5.7.3.2";

    /// <summary>Demanding both usages keeps out the holders of client certificates from the same authority.</summary>
    public static CertificatePurpose Node { get; } = new(
        TlsSettings.Section,
        [ServerUse, ClientUse],
        "both server and client authentication",
        "the node's certificate",
        "connections between nodes");

    public static CertificatePurpose HttpsServer { get; } = new(
        "sharded-kv.http.tls",
        [ServerUse],
        "server authentication",
        "the HTTPS certificate",
        "HTTPS connections");

    public static CertificatePurpose HttpsClient { get; } =
        HttpsServer with { Uses = [ClientUse], UsesInWords = "client authentication" };

    public bool IsBetweenNodes => ReferenceEquals(this, Node);
}
