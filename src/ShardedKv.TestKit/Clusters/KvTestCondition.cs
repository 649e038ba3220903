using System.Text;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit;

/// <summary>
/// A state of a test cluster that <see cref="KvTestCluster.UntilAsync(KvTestCondition)"/> can wait for.
/// </summary>
public sealed class KvTestCondition
{
    private static readonly TimeSpan AskMax = TimeSpan.FromSeconds(1);

    private readonly string _what;
    private readonly Func<KvTestCluster, Task<string?>> _missing;

    /// <summary>Creates a custom condition.</summary>
    /// <param name="what">Describes the expected state for the timeout message, such as "the cart is empty".</param>
    /// <param name="missing">
    /// Checks the state once, and is called repeatedly. It returns null if the state is reached, and otherwise a
    /// description of what it found. An exception also counts as "not yet", so it can use assertions.
    /// </param>
    public KvTestCondition(string what, Func<KvTestCluster, Task<string?>> missing) => (_what, _missing) = (what, missing);

    /// <summary>Every node that is running and not paused reports that it is serving.</summary>
    public static KvTestCondition AllServe { get; } = new("every node serves", async cluster =>
    {
        var health = await Task.WhenAll(cluster.Nodes.Where(node => node is { IsRunning: true, IsPaused: false }).Select(HealthAsync)).ConfigureAwait(false);
        return health.Any(missing => missing is not null) ? string.Join("; ", health.Where(missing => missing is not null)) : null;
    });

    /// <summary>
    /// Every shard is served by the group that the newest shard map assigns it to: no shard is moving, and each of
    /// those groups has a leader.
    /// </summary>
    public static KvTestCondition AllShardsServed { get; } = new("every shard is served", async cluster =>
    {
        var status = await cluster.StatusAsync().ConfigureAwait(false);
        var missing = status.Shards.Where(shard => shard.State != "Serving").Select(shard => $"s{shard.Shard} of g{shard.Group} is {shard.State}").ToArray();
        return status.Shards.IsEmpty ? "no configuration" : missing.Length > 0 ? string.Join(", ", missing) : null;
    });

    /// <summary>The node with this index is running and reports that it is serving.</summary>
    public static KvTestCondition ServedBy(int node) => new($"{KvTestNode.NameOf(node)} serves", cluster => HealthAsync(cluster[node]));

    /// <summary>The node with this index leads the group that owns the key.</summary>
    public static KvTestCondition Leads(int node, Key key) => new($"{KvTestNode.NameOf(node)} leads the group of {key}", async cluster =>
        await cluster.FindLeaderAsync(key).ConfigureAwait(false) is var (leader, seen) && leader?.Index == node ? null : seen);

    /// <summary>The key has this value as UTF-8 text or, if <paramref name="value"/> is null, does not exist.</summary>
    public static KvTestCondition Holds(Key key, string? value) => new(value is null ? $"{key} is absent" : $"{key} is '{value}'", async cluster =>
    {
        var reply = await cluster.AskAsync(new Get(key), AskMax).ConfigureAwait(false);
        return reply switch
        {
            Found found when Encoding.UTF8.GetString(found.Value.Span) is var text => text == value ? null : $"'{text}' at {found.Revision}",
            NotFound => value is null ? null : "it is absent",
            _ => $"{reply}",
        };
    });

    /// <summary>Returns the description of the expected state.</summary>
    public override string ToString() => _what;

    internal Task<string?> MissingAsync(KvTestCluster cluster) => _missing(cluster);

    private static async Task<string?> HealthAsync(KvTestNode node) =>
        !node.IsRunning ? $"{node} is not running"
        : await node.Extension.HealthAsync().ConfigureAwait(false) is NodeHealth.NotServing { Reason: var reason } ? $"{node}: {reason}" : null;
}
