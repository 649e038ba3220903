using Akka.Actor;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.TestKit;

/// <summary>
/// A cluster of the store within the test's process: the same nodes, Raft groups and logs on disk as in production, joined by a network in memory. There is no port to choose, and its
/// data goes with it.
/// <code>await using var cluster = await KvTestCluster.StartAsync(nodes: 3);</code>
/// </summary>
/// <remarks>Tests may share one, and run beside others. Its methods are for one caller at a time, its regions for any number.</remarks>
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
        _sides = new NetworkSides(_network, nodes);
        _nodes = [.. Enumerable.Range(0, nodes).Select(index => new KvTestNode(this, _network, index, KvTestSettings.Of(index, nodes, _folder.Path, options)))];
    }

    /// <summary>All of them, also those that do not run.</summary>
    public IReadOnlyList<KvTestNode> Nodes => _nodes;

    internal KvTestClusterOptions Options { get; }

    /// <summary>The node with this index, from 0.</summary>
    public KvTestNode this[int node] => _nodes[node];

    /// <summary>Starts a cluster. It serves when the task ends.</summary>
    /// <param name="nodes">From 1. Groups have three replicas, or as many as there are nodes.</param>
    /// <param name="configure">Sets what should not be as <see cref="KvTestClusterOptions"/> has it.</param>
    /// <exception cref="KvTestTimeoutException">It does not come to serve; the message says what is missing.</exception>
    /// <exception cref="SettingsException">A setting is out of range; the message names it.</exception>
    public static async Task<KvTestCluster> StartAsync(int nodes = 3, Action<KvTestClusterOptions>? configure = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        var options = new KvTestClusterOptions();
        configure?.Invoke(options);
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

    /// <summary>Cuts the network between these sides, in both directions and without a word to anybody: <c>Partition([0, 1], [2])</c>. Nodes that are not named are one more side. It
    /// takes the place of the cut before.</summary>
    /// <remarks>What the application sends over Akka.Remote is not cut.</remarks>
    /// <exception cref="ArgumentException">A node is on two sides, or there is none with this index.</exception>
    public void Partition(params int[][] sides) => _sides.Partition(sides);

    /// <summary>All nodes reach each other again. Paused nodes stay so.</summary>
    public void Heal() => _sides.Heal();

    /// <summary>The node that leads the group which holds the key. Waits until there is one, which runs and reaches a majority of the group.</summary>
    /// <exception cref="KvTestTimeoutException">There is none.</exception>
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

    /// <summary>Moves the key's shard to another group, as an operator would, and waits until that serves it.</summary>
    /// <param name="key">Any of the shard.</param>
    /// <param name="group">From 1; null: the next one after that which has it.</param>
    /// <returns>The group that has it now.</returns>
    /// <exception cref="InvalidOperationException">The cluster refuses it; the message says why.</exception>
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

    /// <summary>Waits for a state, in place of sleeping: looks at once, and then every 20 ms.</summary>
    /// <exception cref="KvTestTimeoutException">It did not come within <see cref="KvTestClusterOptions.Patience"/>. The message says what was seen last.</exception>
    public Task UntilAsync(KvTestCondition condition) => UntilAsync(condition, Options.Patience);

    /// <summary>The same with a patience of its own.</summary>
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

    /// <summary>What the cluster says of itself, to a node that can hear the most of the others.</summary>
    public Task<ClusterStatus> StatusAsync() => Door().Extension.StatusAsync(StatusMax);

    /// <summary>Ends all nodes, without an orderly stop, and deletes their data.</summary>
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

    /// <summary>The first node of the largest side.</summary>
    private KvTestNode Door() =>
        _nodes.Where(IsThere).GroupBy(node => _sides.Of(node.Index)).MaxBy(side => side.Count())?.First()
        ?? throw new InvalidOperationException("Every node of this cluster is stopped or paused.");
}
