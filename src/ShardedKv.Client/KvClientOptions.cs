using System.Collections.Immutable;
using System.Security.Cryptography.X509Certificates;

namespace ShardedKv.Client;

/// <summary>Which cluster, and how long a request may take.</summary>
/// <param name="Nodes">At least one; asked in this order, beginning with the one that answered last. The others are learned when these cannot help.
/// Each is an http or https address, with the path prefix under which the store is served, if any.</param>
public sealed record KvClientOptions(IReadOnlyList<Uri> Nodes)
{
    /// <summary>How long a request takes at most, with everything that is tried for it. After that a write that was sent is answered OutcomeUnknown.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Null: nodes are asked directly, whatever HTTP_PROXY and its like say. They are for the way out of a network, and nodes are inside.</summary>
    public Uri? Proxy { get; init; }

    /// <summary>
    /// Added to every request, such as <c>Authorization</c>. They go only to <see cref="Nodes"/> and to the nodes that
    /// the cluster announces, and never over plain HTTP if all of <see cref="Nodes"/> are https.
    /// </summary>
    /// <remarks>
    /// The client's constructor refuses headers that belong to single requests, such as <c>If-Match</c>.
    /// </remarks>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>
    /// Sends the requests in place of the client's own handler: for a private certificate authority, client
    /// certificates, or tokens that are renewed. The client turns off its automatic redirects, and does not dispose it.
    /// </summary>
    /// <remarks>It cannot be combined with <see cref="Proxy"/>.</remarks>
    public HttpMessageHandler? Handler { get; init; }

    /// <summary>How the client's own handler checks certificates. Null: as the system does.</summary>
    internal X509ChainPolicy? Trust { get; init; }

    /// <summary>
    /// False: a single address that has never answered and cannot be connected to is reported at once.
    /// </summary>
    internal bool WaitsForFirstConnection { get; init; } = true;
}
