using Akka.Actor;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.TestKit.Clusters;

namespace ShardedKv.TestKit;

/// <summary>
/// A real cluster inside the test's process, with the same nodes, Raft groups and on-disk logs as in production,
/// connected by an in-memory network. It needs no ports, and deletes its data when it is disposed.
/// </summary>
/// <remarks>
/// Start one with <c>await using var cluster = await KvTestCluster.StartAsync(nodes: 3);</c>. Tests can share a
/// cluster, and several clusters can run in parallel. Call its methods from one thread at a time; its nodes' regions
/// and stores are thread-safe.
/// </remarks>
public sealed class KvTestCluster : IAsyncDisposable
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Nodes that are paused or cut off do not answer, and would hold up each look for this long.</summary>
    private static readonly TimeSpan StatusMax = TimeSpan.FromMilliseconds(250);

    private readonly TestFolder _folder = new();
    private readonly LinkNetwork _network = new();
    private readonly KvTestNode[] _nodes;
    private readonly NetworkSides _sides;

    private KvTestCluster(int nodes, KvTestClusterOptions options)
    {
        Options = options;
        _sides = new NetworkSides(_network, nodes + options.ReadOnlyNodes);
        _nodes = [.. Enumerable.Range(0, nodes + options.ReadOnlyNodes).Select(index =>
            new KvTestNode(this, _network, index, KvTestSettings.Of(index, nodes, _folder.Path, options))
            {
                IsReadOnly = index >= nodes,
            })];
    }

    /// <summary>All nodes, including those that are not running.</summary>
    public IReadOnlyList<KvTestNode> Nodes => _nodes;

    internal KvTestClusterOptions Options { get; }

    /// <summary>The node with this zero-based index.</summary>
    public KvTestNode this[int node] => _nodes[node];

    /// <summary>Starts a cluster and waits until every node is serving.</summary>
    /// <param name="nodes">
    /// The number of nodes, at least 1. Each group has three replicas, or one on each node if there are fewer nodes.
    /// <see cref="KvTestClusterOptions.ReadOnlyNodes"/> are started in addition.
    /// </param>
    /// <param name="configure">Changes the default options.</param>
    /// <exception cref="KvTestTimeoutException">
    /// The nodes did not start serving in time. The message says why.
    /// </exception>
    /// <exception cref="SettingsException">A setting is invalid. The message names it.</exception>
    public static async Task<KvTestCluster> StartAsync(int nodes = 3, Action<KvTestClusterOptions>? configure = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        var options = new KvTestClusterOptions();
        configure?.Invoke(options);
        ArgumentOutOfRangeException.ThrowIfNegative(options.ReadOnlyNodes);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.ReadOnlyNodes, ReadOnlyReplicas.NodesMax);
        var cluster = new KvTestCluster(nodes, options);
        try
        {
            foreach (var node in cluster._nodes)
            {
                await node.StartAsync().ConfigureAwait(false);
            }

            await cluster.UntilAsync(KvTestCondition.AllServe).ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Splits the network into sides that cannot reach each other, such as <c>Partition([0, 1], [2])</c>. Messages are
    /// dropped silently in both directions. Nodes that are not listed form one more side. Each call replaces the
    /// previous partition.
    /// </summary>
    /// <remarks>Only the store's traffic is affected, not the application's own messages over Akka.Remote.</remarks>
    /// <exception cref="ArgumentException">A node is listed on two sides, or an index does not exist.</exception>
    public void Partition(params int[][] sides) => _sides.Partition(sides);

    /// <summary>
    /// Removes the partition, so that all nodes can reach each other again. Paused nodes stay paused.
    /// </summary>
    public void Heal() => _sides.Heal();

    /// <summary>
    /// Returns the node that leads the key's group. It waits until there is a leader that is running and can reach a
    /// majority of the group.
    /// </summary>
    /// <exception cref="KvTestTimeoutException">No such leader appeared in time.</exception>
    public async Task<KvTestNode> LeaderOfAsync(Key key)
    {
        KvTestNode? leader = null;
        await UntilAsync(new KvTestCondition($"the group of {key} has a leader", async _ =>
        {
            (leader, var seen) = await FindLeaderAsync(key).ConfigureAwait(false);
            return leader is null ? seen : null;
        })).ConfigureAwait(false);
        return leader!;
    }

    /// <summary>Moves the key's shard to another group, and waits until that group serves it.</summary>
    /// <param name="key">Any key of the shard.</param>
    /// <param name="group">
    /// The number of the target group, from 1. Null chooses the group after the current one.
    /// </param>
    /// <returns>The number of the group that now owns the shard.</returns>
    /// <exception cref="InvalidOperationException">
    /// The cluster did not carry out the move. The message says why.
    /// </exception>
    /// <exception cref="KvTestTimeoutException">The group did not start serving the shard in time.</exception>
    public async Task<int> MoveAsync(Key key, int? group = null)
    {
        var door = Door().Extension;
        var state = await door.MetaAsync().ConfigureAwait(false) ?? throw new InvalidOperationException("This cluster has no configuration yet.");
        var held = state.LastConfiguration().Find(RoutingKey.Of(key.Span, state.Limits.Hashing))!;
        var groups = state.Members();
        if (group is null && groups.Length == 1)
        {
            throw new InvalidOperationException(
                $"This cluster has only one group, so {held.Shard} cannot move. "
                + "Set options.Groups to start it with more.");
        }

        var to = group is { } named ? new GroupId(named) : groups[(groups.IndexOf(held.Group) + 1) % groups.Length];
        var answer = await door.ChangeAsync(new RequestId(Guid.NewGuid()), new Move(held.Shard, to), Options.Patience).ConfigureAwait(false);
        if (answer is not OperationAnswer.Done)
        {
            throw new InvalidOperationException($"{held.Shard} was not moved from {held.Group} to {to}: {answer}");
        }

        await UntilAsync(new KvTestCondition($"{to} serves {held.Shard}", async cluster =>
        {
            var shard = (await cluster.StatusAsync().ConfigureAwait(false)).Shards.FirstOrDefault(shard => shard.Shard == held.Shard.Value);
            return shard?.Group == to.Value && shard.State == "Serving" ? null : $"{shard}";
        })).ConfigureAwait(false);
        return to.Value;
    }

    /// <summary>Waits until a condition holds. It checks at once, and then every 20 milliseconds.</summary>
    /// <exception cref="KvTestTimeoutException">
    /// The condition did not hold within <see cref="KvTestClusterOptions.Patience"/>. The message says what the last
    /// check found.
    /// </exception>
    public Task UntilAsync(KvTestCondition condition) => UntilAsync(condition, Options.Patience);

    /// <summary>
    /// Waits up to <paramref name="patience"/> until a condition holds. It checks at once, and then every 20
    /// milliseconds.
    /// </summary>
    /// <exception cref="KvTestTimeoutException">
    /// The condition did not hold in time. The message says what the last check found.
    /// </exception>
    public async Task UntilAsync(KvTestCondition condition, TimeSpan patience)
    {
        ArgumentNullException.ThrowIfNull(condition);
        var began = TimeProvider.System.GetTimestamp();
        while (true)
        {
            string? missing;
            Exception? thrown = null;
            try
            {
                missing = await condition.MissingAsync(this).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                (missing, thrown) = (failure.Message, failure);
            }

            if (missing is null)
            {
                return;
            }

            if (TimeProvider.System.GetElapsedTime(began) >= patience)
            {
                throw new KvTestTimeoutException(
                    $"Timed out after {patience.TotalSeconds:0.#} s waiting until {condition}. Last seen: {missing}",
                    thrown);
            }

            await Task.Delay(LookInterval).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the cluster's status as seen by a running node on the largest side of the network.</summary>
    /// <exception cref="InvalidOperationException">Every node is stopped or paused.</exception>
    public Task<ClusterStatus> StatusAsync() => Door().Extension.StatusAsync(StatusMax);

    /// <summary>Kills all nodes and deletes their data.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.KillAsync())).ConfigureAwait(false);
        _folder.Dispose();
    }

    internal async Task<KvReply> AskAsync(KvRequest request, TimeSpan deadline) =>
        await Door().Region.Ask<KvReply>(new RegionRequest(request, deadline), deadline + Options.Patience).ConfigureAwait(false);

    /// <returns>Null when there is none, and in any case what was seen.</returns>
    internal async Task<(KvTestNode? Leader, string Seen)> FindLeaderAsync(Key key)
    {
        var door = Door().Extension;
        var (state, status) = (await door.MetaAsync().ConfigureAwait(false), await door.StatusAsync(StatusMax).ConfigureAwait(false));
        if (state?.LastConfiguration().Find(RoutingKey.Of(key.Span, state.Limits.Hashing))?.Group is not { } group || status.Groups.FirstOrDefault(row => row.Group == group.Value) is not { } row)
        {
            return (null, $"no group has {key}");
        }

        var leader = _nodes.FirstOrDefault(node => node.Name == row.LeaderNode);
        return leader is not null && Reaches(leader, row)
            ? (leader, $"{leader} leads {group} in term {row.Term}")
            : (null, row.LeaderNode is null ? $"{group} has no leader"
                : $"{group} follows {row.LeaderNode}, which is not running or is cut off");
    }

    /// <summary>Itself and others: a majority of the group's replicas.</summary>
    private bool Reaches(KvTestNode leader, GroupRow group) =>
        IsThere(leader) && group.Replicas.Count(replica => _nodes.Any(node => node.Name == replica.Node && IsThere(node) && _sides.Of(node.Index) == _sides.Of(leader.Index))) * 2 > group.Replicas.Length;

    private static bool IsThere(KvTestNode node) => node is { IsRunning: true, IsPaused: false };

    /// <summary>The first node of the side with the most voting nodes.</summary>
    private KvTestNode Door() =>
        _nodes.Where(IsThere).GroupBy(node => _sides.Of(node.Index))
            .MaxBy(side => side.Count(node => !node.IsReadOnly))?.First()
        ?? throw new InvalidOperationException("Every node of this cluster is stopped or paused.");
}
