using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Holds what the controller knows from the nodes' reports and from its own clock, as opposed to g0's state. A
/// missing fact only delays a step.</summary>
internal sealed record ControllerFacts
{
    public static readonly ControllerFacts None = new();

    /// <summary>The shard copies that have nearly caught up, so that the rest can be copied in a moment.</summary>
    public IReadOnlySet<PreCopy> Close { get; init; } = ImmutableHashSet<PreCopy>.Empty;

    /// <summary>The newest configuration for which any group holds an unfinished copy of a shard, or 0 if there is
    /// none.</summary>
    internal ConfigNumber CopiesFor { get; init; }

    /// <summary>How long this controller has seen the current plan, or zero if there is none. Each controller counts
    /// from its own start on its own monotonic clock, so no two clocks are compared.</summary>
    public TimeSpan PlanAge { get; init; }

    /// <summary>The plan's age when one of its copies last made progress towards catching up.</summary>
    internal TimeSpan ProgressAt { get; init; }

    /// <summary>The plan's age when each of its copies last received anything, if it ever has.</summary>
    internal IReadOnlyDictionary<PreCopy, TimeSpan> ReceivedAt { get; init; } =
        ImmutableDictionary<PreCopy, TimeSpan>.Empty;

    /// <summary>The groups that store no generation of any shard and have no hand-off left to clean up, each with the
    /// configuration that it had reached at that time.</summary>
    public IReadOnlyDictionary<GroupId, ConfigNumber> EmptyAt { get; init; } =
        ImmutableDictionary<GroupId, ConfigNumber>.Empty;

    /// <summary>How long each unreachable node has been unreachable. Reachable nodes have no entry. Each controller
    /// counts on its own monotonic clock, and from its own start at the earliest.</summary>
    public IReadOnlyDictionary<NodeName, TimeSpan> GoneFor { get; init; } =
        ImmutableDictionary<NodeName, TimeSpan>.Empty;

    /// <summary>How long ago each recently unreachable node came back. Other nodes have no entry. It is counted like
    /// <see cref="GoneFor"/>.</summary>
    public IReadOnlyDictionary<NodeName, TimeSpan> BackFor { get; init; } =
        ImmutableDictionary<NodeName, TimeSpan>.Empty;

    /// <summary>The nodes that are about to stop.</summary>
    internal IReadOnlySet<NodeName> Stopping { get; init; } = ImmutableHashSet<NodeName>.Empty;

    /// <summary>How long no voting node has become reachable or unreachable, or been stopping. It is counted like
    /// <see cref="GoneFor"/>.</summary>
    internal TimeSpan SteadyFor { get; init; } = TimeSpan.MaxValue;

    /// <summary>How long ago a node last began to stop. It is counted like <see cref="GoneFor"/>.</summary>
    internal TimeSpan SinceLastStop { get; init; } = TimeSpan.MaxValue;

    /// <summary>Whether more nodes may be about to announce that they stop. Hosts that are told to stop together learn
    /// of it within a second, and the first of them must not hand its vote to the last.</summary>
    internal bool MayStopTogether => SinceLastStop < TimeSpan.FromSeconds(1);

    /// <summary>The reachable nodes that have not reported since a node last began to stop or to be drained. One of
    /// them may have died just before that, and a group that came to depend on its vote would stop for good.</summary>
    internal IReadOnlySet<NodeName> Unconfirmed { get; init; } = ImmutableHashSet<NodeName>.Empty;

    /// <summary>Drains that were submitted while too few nodes were running, each with the reason.</summary>
    internal IReadOnlyDictionary<RequestId, string> ImpossibleDrains { get; init; } =
        ImmutableDictionary<RequestId, string>.Empty;

    /// <summary>The nodes' reports on their disks. A node without an entry counts as healthy. A node with a full disk
    /// gets no replica and no leadership, and a node with a slow disk gets no leadership that it would hand over
    /// again.</summary>
    public IReadOnlyDictionary<NodeName, DiskReport> Disks { get; init; } =
        ImmutableDictionary<NodeName, DiskReport>.Empty;

    /// <summary>The highest feature level that each node supports. A node that has not reported has no entry.</summary>
    public IReadOnlyDictionary<NodeName, int> FeatureLevels { get; init; } = ImmutableDictionary<NodeName, int>.Empty;

    /// <summary>The level to which each node agrees now. Only nodes that wait before they agree to their highest level
    /// have an entry.</summary>
    internal IReadOnlyDictionary<NodeName, int> AgreedLevels { get; init; } = ImmutableDictionary<NodeName, int>.Empty;

    /// <summary>Each group's membership as its leader reports it. A group without such a report has no entry.</summary>
    public IReadOnlyDictionary<GroupId, GroupMembersFact> Members { get; init; } =
        ImmutableDictionary<GroupId, GroupMembersFact>.Empty;

    /// <summary>The replicas on reachable nodes that have caught up.</summary>
    internal IReadOnlySet<ReplicaId> CaughtUp { get; init; } = ImmutableHashSet<ReplicaId>.Empty;

    /// <summary>The size of each shard in bytes. A shard whose size is unknown has no entry.</summary>
    public IReadOnlyDictionary<ShardId, long> ShardBytes { get; init; } = ImmutableDictionary<ShardId, long>.Empty;

    /// <summary>Whether a node would get too much load if it led a group. Null if load does not count.</summary>
    internal Func<GroupId, NodeName, bool>? Overloads { get; init; }

    /// <summary>Rates the nodes as leaders of each group. Null if all nodes are equally good.</summary>
    internal LeaderPreference? Preference { get; init; }

    /// <summary>Whether this holder has held the epoch before. If another holder has it now, this one is deposed and
    /// proposes nothing more, because two controllers that kept taking the epoch from each other would make no
    /// progress. A controller that is still meant to run must use a new holder name.</summary>
    public bool HadEpoch { get; init; }

    /// <summary>Whether the node is reachable and not about to stop.</summary>
    internal bool IsRunning(NodeName node) => !GoneFor.ContainsKey(node) && !Stopping.Contains(node);
}
