using System.Collections.Immutable;
using System.Security.Cryptography.X509Certificates;

namespace ShardedKv.Client;

/// <summary>Options for a <see cref="KvClient"/>.</summary>
/// <remarks>
/// <para>
/// A client that follows a rollout fetches the list of nodes in the background, at most every 5 s. Any address that the
/// cluster does not announce counts as a load balancer, through which the client discovers nodes only after a failure.
/// </para>
/// <para>
/// If a node has not answered after 2 s, the client checks whether it is alive, and goes on to the next node if that
/// check takes more than 1 s. A node with no processor time left can therefore count as one that cannot serve.
/// </para>
/// </remarks>
/// <param name="Nodes">
/// The http or https address of at least one node, including the path prefix under which the store is served, if any.
/// The client tries them in order, starting with the key's leader or else the one that answered last, and discovers
/// the cluster's other nodes if these fail. If one of them is a node's address as the cluster announces it, a client
/// that is in use also learns of new nodes every few seconds, so that it follows a rollout.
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
    /// Replaces the client's own HTTP handler. The client turns off its automatic redirects, and does not dispose it.
    /// It cannot be combined with <see cref="Proxy"/>, <see cref="ClientCertificate"/> or
    /// <see cref="TrustedAuthorities"/>.
    /// </summary>
    /// <remarks>
    /// The client's own handler renews its connections every minute, and so follows changes in DNS. Set
    /// <c>PooledConnectionLifetime</c> on yours for the same effect.
    /// </remarks>
    public HttpMessageHandler? Handler { get; init; }

    /// <summary>
    /// The user's password or token, or null to send none. They go to the same nodes as <see cref="Headers"/>, and
    /// cannot be combined with an <c>Authorization</c> header.
    /// </summary>
    public KvCredentials? Credentials { get; init; }

    /// <summary>
    /// A certificate with its private key, which the client presents to the nodes. Without <see cref="Credentials"/>,
    /// its common name identifies the user. All of <see cref="Nodes"/> must be https. The client does not dispose it.
    /// </summary>
    public X509Certificate2? ClientCertificate { get; init; }

    /// <summary>The root certificates to trust for https. Null trusts those of the system.</summary>
    public X509Certificate2Collection? TrustedAuthorities { get; init; }

    /// <summary>
    /// Whether a request for a key goes first to the one of <see cref="Nodes"/> that leads the key's shard, which saves
    /// a hop. The default is true. Turn it off to keep all requests at one node while that answers.
    /// </summary>
    /// <remarks>
    /// The client begins to do so after its first 64 calls. If the leader falls silent, the request goes to another
    /// node after 1 s.
    /// </remarks>
    public bool SendsToLeaders { get; init; } = true;

    /// <summary>
    /// The zone that this client is in, as in <c>sharded-kv.node.zone</c>. Session, bounded and eventual reads then go
    /// to the nodes of that zone, including read-only ones, at the addresses that they announce. The default is null.
    /// </summary>
    /// <remarks>
    /// The first such read starts a search for these nodes in the background. If none of them serves a read, it goes to
    /// the other nodes, and a node that has failed is passed over for 10 s. Other requests go to a read-only node only
    /// if it is one of <see cref="Nodes"/>.
    /// </remarks>
    public string? Zone { get; init; }

    /// <summary>
    /// Whether concurrent gets, puts and deletes of small values share HTTP requests. Each still has its own result,
    /// timeout and retries. Null means true unless there is a <see cref="Handler"/>, which might add different headers
    /// for different callers.
    /// </summary>
    /// <remarks>
    /// After the client's first 64 calls, requests with up to 4 KiB are batched while eight or more calls are in
    /// progress. A call waits at most 10 ms for others, and only while earlier calls are unanswered. Calls with a
    /// condition, a session token or a recorded trace are sent alone, and so are those of a user with a rate limit. If
    /// a proxy refuses <c>POST /v1/calls</c>, the client sends single requests instead.
    /// </remarks>
    public bool? BatchesCalls { get; init; }

    /// <summary>The intermediate certificates to send with <see cref="ClientCertificate"/>, if any.</summary>
    internal X509Certificate2Collection? ClientCertificateChain { get; init; }

    /// <summary>Given the status 401 or 403 from a node, returns a sentence to add to the node's explanation.</summary>
    internal Func<int, string>? AccessAdvice { get; init; }

    /// <summary>A sentence to add when a TLS handshake is refused and no authorities were given.</summary>
    internal string? TlsAdvice { get; init; }

    /// <summary>The client wants to know which node leads each shard, and not only where the nodes are.</summary>
    internal bool LearnsLeaders { get; init; }

    internal bool HasAuthorizationHeader => Headers.Keys.Contains("Authorization", StringComparer.OrdinalIgnoreCase);

    internal bool IdentifiesUser => Credentials is not null || ClientCertificate is not null || HasAuthorizationHeader;

    /// <summary>
    /// False: a single address that has never answered is reported at once if it refuses the connection, and
    /// after a few attempts if connecting takes too long.
    /// </summary>
    internal bool WaitsForFirstConnection { get; init; } = true;
}
