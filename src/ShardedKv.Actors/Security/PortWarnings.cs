using System.Net;
using Akka.Actor;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Security;

/// <summary>What a node's log and status say about ports that other machines can use without TLS or a login.</summary>
internal sealed class PortWarnings
{
    private const string OfLinks =
        "A port between nodes (links or Akka.Remote) does not require TLS, "
        + "so whoever reaches it can read and change all keys.";

    private volatile Func<string?>? _http;
    private volatile bool _hasOpenLinks;
    private string? _logged;

    /// <summary>Null if there is nothing to warn of.</summary>
    public string? Text => $"{_http?.Invoke()} {(_hasOpenLinks ? OfLinks : null)}".Trim() is { Length: > 0 } faults
        ? $"{faults} See the manual's page on security."
        : null;

    public static bool IsLoopback(string host) => IPAddress.TryParse(host, out var address)
        ? IPAddress.IsLoopback(address)
        : host.Equals("localhost", StringComparison.OrdinalIgnoreCase);

    /// <summary>The warning about an HTTP port that other machines can reach; null if it is protected.</summary>
    public static string? OfHttp(bool requiresTls, bool requiresLogin) => (requiresTls, requiresLogin) switch
    {
        (false, false) => "Other machines can read and change all keys over HTTP, without TLS and without a login.",
        (true, false) => "Other machines can read and change all keys over HTTPS, without a login.",
        (false, true) => "Other machines can use the HTTP API without TLS, which exposes credentials and values.",
        _ => null,
    };

    public void WatchHttp(Func<string?> warning) => _http = warning;

    /// <summary>Akka.Remote counts as well as the links, because the region takes requests from any actor.</summary>
    public void NoteNodePorts(ExtendedActorSystem system, LinkSettings links)
    {
        if (!links.IsMutualTlsRequired)
        {
            NotePortWithoutTls(links.Host);
        }

        if (system.Provider.DefaultAddress is { Host: { } announced } address
            && (!ClassicTransport.UsesTls(address) || links.Tls?.Mode == TlsMode.Prefer))
        {
            var bound = system.Settings.Config.GetString(ClassicTransport.HostPath);
            NotePortWithoutTls(string.IsNullOrEmpty(bound) ? announced : bound);
        }
    }

    /// <summary>The node accepts other nodes without a certificate at this address.</summary>
    public void NotePortWithoutTls(string host) => _hasOpenLinks |= !IsLoopback(host);

    /// <summary>Only the node actor calls this.</summary>
    /// <returns>The text if it has changed since the last call, and otherwise null.</returns>
    public string? TakeNews()
    {
        (var before, _logged) = (_logged, Text);
        return _logged == before ? null : _logged;
    }
}
