using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Keeps a node from serving in a cluster below <see cref="FeatureLevels.Oldest"/>. No other code has to ask
/// whether the cluster has one of the levels up to that.</summary>
/// <remarks>
/// <para>While the gate is closed, the node routes no request, its replicas follow no configuration, and the controller
/// does nothing but raise the level. The replicas do run, because a recovery needs them if the meta group has lost its
/// majority. They apply each stored entry at the level in its header.</para>
/// <para>A node sends no state that is below that level. So whoever sends one runs an earlier release, and the
/// operator has begun a rolling upgrade that cannot work. To find that out, a node whose saved state does not have the
/// level first only listens. Until then it starts no replica and saves nothing, so its old program can run again.
/// </para>
/// </remarks>
internal sealed class UpgradeGate(Queue<ClusterEffect> effects)
{
    /// <summary>Long enough to connect to the running nodes, and to ask each of them twice.</summary>
    public static readonly TimeSpan ListensFor = TimeSpan.FromSeconds(3);

    /// <summary>The reachable nodes that run an earlier release, with the level that each has told.</summary>
    private readonly SortedDictionary<NodeName, int> _earlier = [];

    private MonotonicTime? _quietSince;
    private int? _level;

    /// <summary>True while the node must leave its data directory as it is.</summary>
    public bool IsListening { get; private set; }

    public bool IsOpen => _level >= FeatureLevels.Oldest;

    /// <summary>Why the node cannot serve in this cluster at all. Null unless it has met an earlier release.</summary>
    public string? Refusal => _earlier.Count == 0 ? null : RefusalAt(_earlier.Values.Max(), _earlier.Keys);

    /// <summary>The highest level that the node reports. The last release raises the level only if no node has a higher
    /// one than it has itself. So a refused node reports that release's level, and serves once it is raised.</summary>
    public int ReportedLevel => _earlier.Count == 0 ? FeatureLevels.Known : FeatureLevels.Oldest;

    /// <summary>What the node waits for, as text that follows "waiting for". Null if that is not the gate.</summary>
    public string? WaitingFor => IsListening ? "the other nodes to tell the cluster's feature level"
        : _level < FeatureLevels.Oldest
            ? $"the cluster to rise from feature level {_level} to {FeatureLevels.Oldest}, which needs a majority of "
                + "the meta group (g0), and this version on every running node"
        : null;

    /// <summary>The message for a node or a client node that has met these nodes of an earlier release.</summary>
    public static string RefusalAt(int level, IEnumerable<NodeName> nodes) =>
        $"the cluster is at feature level {level} with an earlier release on {string.Join(", ", nodes)}, and this "
        + $"version needs level {FeatureLevels.Oldest}, so do not go on with a rolling upgrade. Either stop all nodes, "
        + "install this version on each, and start them all. Or run `skv raise-level` on one of those nodes. If their "
        + $"release does not have level {FeatureLevels.Oldest}, first start this node's old program again, and upgrade "
        + "all nodes to the release that does. The manual's page on upgrades has the steps";

    /// <summary>Call when a node starts with a data directory that belongs to a cluster.</summary>
    public void Restarted(MetaState? saved) => IsListening = saved is not { IsBelowOldestLevel: false };

    public void Apply(MetaState meta)
    {
        _level = meta.FeatureLevel;
        if (IsOpen)
        {
            IsListening = false;
            _earlier.Clear();
        }
    }

    /// <summary>Asks a node for its state, however old that is. Call it for each hello.</summary>
    public void PeerSeen(NodeName peer)
    {
        if (!IsOpen)
        {
            effects.Enqueue(new ClusterEffect.Tell(peer, ClusterMessageKind.AskState, MetaFollower.Question(null)));
        }
    }

    public void StateReceived(NodeName from, MetaState state)
    {
        if (state.IsBelowOldestLevel && !IsOpen && _earlier.TryAdd(from, state.FeatureLevel))
        {
            effects.Enqueue(new ClusterEffect.Warn($"This node cannot serve, because {Refusal}."));
        }
    }

    public void Tick(ClusterView view)
    {
        _quietSince = _earlier.Count > 0 ? view.Now : _quietSince ?? view.Now;
        _earlier.Keys.Except(view.Reachable).ToList().ForEach(node => _earlier.Remove(node));
        IsListening &= view.Now.Milliseconds - _quietSince.Value.Milliseconds < ListensFor.TotalMilliseconds;
    }
}
