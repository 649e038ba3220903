using System.Net;

namespace ShardedKv.Node.Security;

/// <summary>What other machines can reach of a node, and how that is protected.</summary>
/// <param name="HasOnlyTls">The HTTP port refuses connections without TLS.</param>
/// <param name="HasOpenLinks">Other machines can connect as a node without a certificate.</param>
internal sealed record Exposure(bool IsHttpExposed, bool HasOnlyTls, bool HasOpenLinks)
{
    public static bool IsLoopback(string host) => IPAddress.TryParse(host, out var address)
        ? IPAddress.IsLoopback(address)
        : host.Equals("localhost", StringComparison.OrdinalIgnoreCase);

    /// <returns>Null if there is nothing to warn of.</returns>
    public string? Warning(bool isLoginRequired)
    {
        var http = (IsHttpExposed, HasOnlyTls, isLoginRequired) switch
        {
            (true, false, false) =>
                "Other machines can use the HTTP API without TLS and without a login, and can read and change all keys. ",
            (true, true, false) =>
                "Other machines can use the HTTP API without a login, and can read and change all keys. ",
            (true, false, true) =>
                "Other machines can use the HTTP API without TLS, so credentials and values travel unencrypted. ",
            _ => "",
        };
        var links = HasOpenLinks
            ? "The ports between nodes do not require TLS certificates, so whoever reaches them needs no login. "
            : "";
        return http + links is { Length: > 0 } faults ? $"{faults}See the manual's page on security." : null;
    }
}
