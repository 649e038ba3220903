using System.Collections.Immutable;
using System.Net;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Certificates;

namespace ShardedKv.Node.Http;

/// <param name="EndPoint">Port 0 takes any free port.</param>
/// <param name="Deadline">Of a request that names no timeout of its own.</param>
/// <param name="KeyBytesMax">This door's bound; the cluster's own limits hold behind it.</param>
/// <param name="ValueBytesMax">Likewise; also bounds what is read of a body.</param>
/// <param name="ConnectionsMax">Memory and file descriptors may allow fewer.</param>
internal sealed record HttpSettings(
    IPEndPoint EndPoint, TimeSpan Deadline, int KeyBytesMax = 4096, int ValueBytesMax = 1 << 20, int ConnectionsMax = 10_000)
{
    /// <summary>Names by which browsers may ask this node, besides its addresses and its own names. Pages that a proxy serves under them may use it.</summary>
    public ImmutableArray<string> BrowserHosts { get; init; } = [];

    /// <summary>Null if every caller may do everything.</summary>
    internal Security.AccessControl? Access { get; init; }

    /// <summary>Records the repairs if there is no <see cref="Access"/>, which has a log of its own.</summary>
    internal Security.Audit.AuditLog? Audit { get; init; }

    /// <summary>Stands in front of the store if the application keeps a key ring in it; otherwise null.</summary>
    internal Node.Security.Authorization.KeyRingGuard? KeyRing { get; init; }

    /// <summary>Names of this node itself, besides localhost and the machine's.</summary>
    internal ImmutableArray<string> OwnNames { get; init; } = [];

    /// <summary>Null if the node serves only plain HTTP.</summary>
    internal HttpTlsSettings? Tls { get; init; }

    /// <summary>The loaded certificates of <see cref="Tls"/>. The listener loads them if its host has not.</summary>
    internal HttpsHandshakes? Https { get; init; }

    /// <summary>Null: the interface has a budget of its own, as large as an embedded store's.</summary>
    internal NodeBudget? Budget { get; init; }

    /// <summary>How long the stream of a watch may be silent. Proxies commonly close what was silent for a minute.</summary>
    internal TimeSpan WatchSilenceMax { get; init; } = TimeSpan.FromSeconds(15);
}
