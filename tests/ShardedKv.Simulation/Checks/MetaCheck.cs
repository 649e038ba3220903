using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Simulation.Checks;

/// <summary>
/// The meta group's committed states form one history, in which a numbered configuration never changes. Every state
/// that a node or a client follows is one of them, so all agree on each configuration.
/// </summary>
internal sealed class MetaCheck(HandOffCheck handOffs)
{
    private readonly Dictionary<long, MetaState> _history = [];
    private ClusterId? _cluster;

    /// <summary>The newest state that any replica has applied; null before the first.</summary>
    public MetaState? State { get; private set; }

    /// <summary>When it is off, the newest state that is followed counts as committed, and no version may stand for
    /// two states.</summary>
    public bool IsOn { get; set; } = true;

    public OperationCheck Operations { get; } = new();

    public AccessCheck Access { get; } = new();

    /// <summary>The nodes that do not support the newest feature level now.</summary>
    public IReadOnlySet<NodeName> OldNodes { get; set; } = new HashSet<NodeName>();

    /// <summary>Whether a node was upgraded so lately that the feature level must still wait.</summary>
    public Func<NodeName, bool> IsLevelWaiting { get; set; } = _ => false;

    /// <summary>The nodes that have ever announced a stop.</summary>
    public HashSet<NodeName> Stopped { get; } = [];

    /// <summary>Whether an empty node is expected to found another cluster, whose states are not checked.</summary>
    public bool MayHaveSecondCluster { get; set; }

    /// <summary>Replicas that were removed from groups that go on.</summary>
    public long Replaced { get; private set; }

    public void Entered(NodeName node, ClusterId cluster)
    {
        _cluster ??= cluster;
        Must(
            cluster == _cluster || MayHaveSecondCluster,
            $"{node} enters cluster {cluster}, and other nodes are in {_cluster}");
    }

    public bool IsOfSecondCluster(MetaState state) => MayHaveSecondCluster && state.Cluster != _cluster;

    /// <summary>A replica is the first to apply an entry of the meta group.</summary>
    public void Committed(MetaState state)
    {
        if (state.Version == State?.Version)
        {
            return;
        }

        if (State is { } before)
        {
            CheckConfigurations(before, state);
            CheckGroups(before, state);
            CheckLevel(before, state);
            MembersCheck.Resized(before, state, Stopped);
            if (IsOn && !before.Configurations.IsEmpty && state.Configurations.Length > before.Configurations.Length)
            {
                handOffs.Published(before.LastConfiguration(), state.LastConfiguration());
            }
        }

        MembersCheck.Placed(state);
        Operations.Committed(state);
        Access.Committed(state.Access);
        _history.Add(state.Version, state);
        State = state;
    }

    public void Followed(NodeName node, MetaState state)
    {
        if (!IsOn)
        {
            _history.TryAdd(state.Version, state);
            State = state.Version > State!.Version ? state : State;
        }

        var committed = SameAsCommitted(node, state);
        Must(
            state.Drained.SequenceEqual(committed.Drained) && state.Retired.SequenceEqual(committed.Retired)
                && state.Operations.Select(Progress).SequenceEqual(committed.Operations.Select(Progress)),
            $"{node} has other operations or drained nodes in state {state.Version} than were committed");

        static object Progress(Operation operation) => (operation.Id, operation.Formed.Length, operation.Outcome);
    }

    /// <summary>A node follows only a state that its own replica has applied, or that its directory has.</summary>
    public static void Durable(NodeName node, MetaState state, MetaState? applied, ReadOnlyMemory<byte>? saved) => Must(
        ReferenceEquals(state, applied) || (saved is { } bytes && MetaStateCodec.Decode(bytes).Version >= state.Version),
        $"{node} follows state {state.Version}, and would forget it in a restart");

    /// <summary>Clients are not told of operations.</summary>
    public void FollowedByClient(NodeName client, MetaState state)
    {
        Must(state.Access.Content.IsEmpty, $"{client} is sent the cluster's password hashes");
        if (IsOn || _history.ContainsKey(state.Version))
        {
            SameAsCommitted(client, state);
        }
    }

    /// <param name="versionWhenAsked">Of the newest committed state when the read began.</param>
    public void Confirmed(NodeName node, MetaState state, long versionWhenAsked)
    {
        Followed(node, state);
        Must(
            state.Version >= versionWhenAsked || !IsOn,
            $"{node} confirms state {state.Version}, and {versionWhenAsked} was committed before it was asked");
    }

    private MetaState SameAsCommitted(NodeName node, MetaState state)
    {
        Must(_history.ContainsKey(state.Version), $"{node} follows state {state.Version}, which was never committed");
        var committed = _history[state.Version];
        Must(
            state.Configurations.Length == committed.Configurations.Length && Extends(committed, state),
            $"{node} has other configurations in state {state.Version} than were committed");
        Must(
            state.Placements.SequenceEqual(committed.Placements) && state.Nodes.SequenceEqual(committed.Nodes)
                && state.Left.SequenceEqual(committed.Left) && state.FeatureLevel == committed.FeatureLevel,
            $"{node} has other groups, nodes or another level in state {state.Version} than were committed");
        return committed;
    }

    private static void CheckConfigurations(MetaState before, MetaState state)
    {
        Must(Extends(before, state), $"state {state.Version} changes a configuration that was published");
        Must(
            state.Configurations.Index().All(each => each.Item.Number.Value == each.Index + 1),
            $"the configurations of state {state.Version} are not numbered from 1 without a gap");
        Must(
            state.LastConfiguration().Shards.All(shard =>
                state.Placements.ContainsKey(shard.Group) && !state.Left.ContainsKey(shard.Group)),
            $"state {state.Version} gives a shard to a group that has left or does not exist");
    }

    private void CheckGroups(MetaState before, MetaState state)
    {
        foreach (var (group, placement) in before.Placements)
        {
            if (state.Placements.TryGetValue(group, out var next))
            {
                Replaced += placement.Replicas.Count(replica => next.Find(replica.Replica) is null);
            }
            else
            {
                var held = string.Join(", ", handOffs.HeldBy(group));
                Must(held.Length == 0, $"{group} is dissolved while it holds {held}");
            }
        }
    }

    private void CheckLevel(MetaState before, MetaState state)
    {
        // A node that has been away for so long that it holds nothing does not count.
        var old = state.Placements.Values.SelectMany(placement => placement.Replicas).Select(replica => replica.Node)
            .Distinct().Where(node => OldNodes.Contains(node) || IsLevelWaiting(node)).ToList();
        var mayRise = before.IsBelowOldestLevel ? state.FeatureLevel == FeatureLevels.Oldest : old.Count == 0;
        if (state.FeatureLevel < before.FeatureLevel || (state.FeatureLevel > before.FeatureLevel && !mayRise))
        {
            throw new PropertyViolation(
                Property.FeatureLevel,
                $"the level goes from {before.FeatureLevel} to {state.FeatureLevel}, "
                    + $"and the nodes that are old or were only just upgraded are [{string.Join(", ", old)}]");
        }
    }

    private static bool Extends(MetaState before, MetaState state) =>
        state.Configurations.Length >= before.Configurations.Length
        && before.Configurations.Zip(state.Configurations).All(pair =>
            pair.First.Number == pair.Second.Number && pair.First.Shards.SequenceEqual(pair.Second.Shards));

    private static void Must(bool condition, string sentence)
    {
        if (!condition)
        {
            throw new PropertyViolation(Property.MetaState, sentence);
        }
    }
}
