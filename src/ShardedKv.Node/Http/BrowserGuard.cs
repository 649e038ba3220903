using System.Collections.Frozen;
using System.Net;
using Microsoft.AspNetCore.Http;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http;

/// <summary>
/// Refuses what a page of another site has a browser ask here, which reaches also nodes that listen on loopback alone. Programs are not concerned: they send none
/// of the headers by which a browser is known.
/// </summary>
/// <remarks>
/// <para>A browser says itself which site a request comes from (<c>Sec-Fetch-Site</c>), but only to https and loopback addresses. Elsewhere a page is known by its <c>Origin</c>.</para>
/// <para>A site can also give its own name this node's address (DNS rebinding): then browsers take the node for a part of that site. So what they ask has to name the node by
/// an address or by a name that it is known to have.</para>
/// </remarks>
/// <param name="sites">Names under which a proxy may serve pages that use this node.
/// A wildcard (<c>*</c>, <c>*.example.com</c>) matches the names that this node is asked by, but never lets in a page
/// of another origin.</param>
/// <param name="names">Of this node itself, besides localhost and the machine's. Other servers may have them, too, at other ports.</param>
internal sealed class BrowserGuard(IEnumerable<string> sites, IEnumerable<string> names)
{
    private readonly FrozenSet<string> _sites = sites.ToFrozenSet(StringComparer.OrdinalIgnoreCase);
    private readonly string[] _hosts = [.. sites, .. names, "localhost", "*.localhost", Environment.MachineName];

    /// <returns>Null: no browser asks, or this node's own page does, or a person who has typed the address or followed a link.</returns>
    public Problem? Check(Exchange exchange)
    {
        var headers = exchange.RequestHeaders;
        if (exchange.Mount is { AllowsOrigin: true })
        {
            exchange.KeepFromOtherSites();
            return null;
        }

        var isMapped = exchange.Mount is not null;
        if (headers["Sec-Fetch-Site"] is { Count: > 0 } site)
        {
            exchange.KeepFromOtherSites();
            return site == "same-origin" || site == "none" || IsLink(exchange) ? null : RequestProblems.OtherSite(headers.Origin.ToString(), isMapped);
        }

        if (!IsBrowser(headers))
        {
            return null;
        }

        exchange.KeepFromOtherSites();
        var host = headers.Host.ToString();
        if (headers.Origin is { Count: > 0 } origin && !IsOwn(origin.ToString(), host))
        {
            return RequestProblems.OtherSite(origin.ToString(), isMapped);
        }

        return IsKnown(HostString.FromUriComponent(host).Host) ? null : RequestProblems.UnknownHost(host, isMapped);
    }

    /// <summary>The page that has the link sees nothing of the answer.</summary>
    private static bool IsLink(Exchange exchange) =>
        exchange.Method == HttpMethods.Get && exchange.RequestHeaders["Sec-Fetch-Mode"] == "navigate" && exchange.RequestHeaders["Sec-Fetch-Dest"] == "document";

    /// <summary>Pages can change most headers of what they have a browser ask, but cannot leave out <c>Accept-Language</c>. Programs that send it, too, as Node.js does, say <c>Sec-Fetch-Mode</c>,
    /// which pages cannot.</summary>
    private static bool IsBrowser(IHeaderDictionary headers) =>
        headers.Origin.Count > 0
        || (headers.AcceptLanguage.Count > 0 && !headers.ContainsKey("Sec-Fetch-Mode"))
        || IsBrowserAgent(headers.UserAgent.ToString());

    /// <summary>PowerShell's user agent begins as a browser's does.</summary>
    private static bool IsBrowserAgent(string agent) =>
        agent.StartsWith("Mozilla/", StringComparison.Ordinal)
            && !agent.Contains("PowerShell/", StringComparison.Ordinal);

    /// <param name="host">As the request names this node, with the port.</param>
    private bool IsOwn(string origin, string host) =>
        Uri.TryCreate(origin, UriKind.Absolute, out var page) && (page.Authority.Equals(host, StringComparison.OrdinalIgnoreCase) || _sites.Contains(page.Host));

    private bool IsKnown(string host) =>
        IPAddress.TryParse(host, out _) || _hosts.Any(pattern => Matches(pattern, host));

    private static bool Matches(string pattern, string host) => pattern switch
    {
        "*" => true,
        ['*', '.', ..] => host.EndsWith(pattern[1..], StringComparison.OrdinalIgnoreCase),
        _ => host.Equals(pattern, StringComparison.OrdinalIgnoreCase),
    };
}
