using System.Collections.Immutable;
using System.Security.Cryptography.X509Certificates;

namespace ShardedKv.Client;

/// <summary>Options for a <see cref="KvClient"/>.</summary>
/// <param name="Nodes">
/// The http or https address of at least one node, including the path prefix under which the store is served, if any.
/// The client tries them in order, starting with the one that answered last, and discovers the cluster's other nodes if
/// these fail.
/// </param>
public sealed record KvClientOptions(IReadOnlyList<Uri> Nodes)
{
    /// <summary>
    /// The longest time for one request, including all retries. The default is 30 seconds. After it, a write that was
    /// sent gets the reply <see cref="Core.Requests.OutcomeUnknown"/>.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// An HTTP proxy. If it is null, the client connects directly and ignores <c>HTTP_PROXY</c> and similar environment
    /// variables.
    /// </summary>
    public Uri? Proxy { get; init; }

    /// <summary>
    /// Headers to add to every request, such as <c>Authorization</c>. They are sent only to <see cref="Nodes"/> and to
    /// the nodes that the cluster announces, and never over plain HTTP if all of <see cref="Nodes"/> are https.
    /// </summary>
    /// <remarks>
    /// The client's constructor rejects headers that belong to a single request, such as <c>If-Match</c>.
    /// </remarks>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>
    /// Replaces the client's own HTTP handler, for example to use a private certificate authority, client certificates
    /// or tokens that are renewed. The client turns off its automatic redirects, and does not dispose it. It cannot be
    /// combined with <see cref="Proxy"/>.
    /// </summary>
    public HttpMessageHandler? Handler { get; init; }

    /// <summary>How the client's own handler checks certificates. Null: as the system does.</summary>
    internal X509ChainPolicy? Trust { get; init; }

    /// <summary>
    /// False: a single address that has never answered and cannot be connected to is reported at once.
    /// </summary>
    internal bool WaitsForFirstConnection { get; init; } = true;
}
