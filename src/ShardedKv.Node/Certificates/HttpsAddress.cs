namespace ShardedKv.Node.Certificates;

/// <summary>Turns the address that a node announces into the one for clients that use TLS.</summary>
/// <remarks>
/// A node announces a bare <c>host:port</c> as long as it serves plain HTTP, and an https URL once it no longer does.
/// A client that asks over TLS is told https URLs in both cases. So while a cluster serves both, each client stays
/// with the scheme that it was given, and none is sent to a certificate that it has not been set up to trust.
/// </remarks>
internal static class HttpsAddress
{
    /// <param name="announced">Either <c>host:port</c>, or a URL, which stays as it is.</param>
    public static string Of(string announced) =>
        announced.Contains("://", StringComparison.Ordinal) ? announced : $"https://{announced}";
}
