using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors;

/// <summary>
/// Options for <see cref="ShardedKvClientNode"/>. The client reads its other settings, those for requests and
/// connections, from the <c>sharded-kv</c> section of the actor system's configuration.
/// </summary>
public sealed record ShardedKvClientOptions
{
    /// <summary>
    /// The Akka.Remote addresses of some of the store's nodes, as <c>host:port</c> or <c>name@host:port</c>. The client
    /// discovers the other nodes through them. If the list is empty, it uses <c>sharded-kv.bootstrap.nodes</c> or
    /// <c>sharded-kv.bootstrap.dns-name</c>.
    /// </summary>
    public IReadOnlyList<string> Nodes { get; init; } = [];

    /// <summary>How nodes are found in place of those. Null: they are named.</summary>
    internal FormationOptions? Search { get; init; }
}
