using System.Collections.Immutable;
using System.ComponentModel;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Life;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Raft;

namespace ShardedKv.Core.Controller;

/// <summary>What g0 does not know and groups and clocks tell. What is missing delays a step and breaks nothing.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ControllerFacts
{
    public static readonly ControllerFacts None = new();

    /// <summary>Copies that lack so little that the rest is copied in a moment.</summary>
    public IReadOnlySet<PreCopy> Close { get; init; } = ImmutableHashSet<PreCopy>.Empty;

    /// <summary>The newest configuration for which any group holds an unfinished copy of a shard; 0: none.</summary>
    internal ConfigNumber CopiesFor { get; init; }

    /// <summary>For how long the caller has seen the plan that stands; zero when there is none. Each controller counts from its own beginning, on its own monotonic clock, so that
    /// no two clocks are compared.</summary>
    public TimeSpan PlanAge { get; init; }

    /// <summary>The plan's age when one of its copies last came nearer to its end.</summary>
    internal TimeSpan HeadwayAt { get; init; }

    /// <summary>The plan's age when each of its copies last received anything, if it ever has.</summary>
    internal IReadOnlyDictionary<PreCopy, TimeSpan> ReceivedAt { get; init; } =
        ImmutableDictionary<PreCopy, TimeSpan>.Empty;

    /// <summary>Groups that have no generation of a shard and no duty to collect, as of the configuration that they had reached then.</summary>
    public IReadOnlyDictionary<GroupId, ConfigNumber> EmptyAt { get; init; } = ImmutableDictionary<GroupId, ConfigNumber>.Empty;

    /// <summary>For how long nothing was heard of a node; one that is not named was heard of just now. Each controller counts from its own beginning, on its own monotonic clock: of a
    /// node that it never heard of, since it began.</summary>
    public IReadOnlyDictionary<NodeName, TimeSpan> GoneFor { get; init; } = ImmutableDictionary<NodeName, TimeSpan>.Empty;

    /// <summary>For how long nodes are back that were away; one that is not named was there all the time. Counted as <see cref="GoneFor"/> is.</summary>
    public IReadOnlyDictionary<NodeName, TimeSpan> BackFor { get; init; } = ImmutableDictionary<NodeName, TimeSpan>.Empty;

    /// <summary>The nodes that are about to stop.</summary>
    internal IReadOnlySet<NodeName> Stopping { get; init; } = ImmutableHashSet<NodeName>.Empty;

    /// <summary>For how long no node has come or gone. Counted as <see cref="GoneFor"/> is.</summary>
    internal TimeSpan SteadyFor { get; init; } = TimeSpan.MaxValue;

    /// <summary>For how long no further node has begun to stop. Counted as <see cref="GoneFor"/> is.</summary>
    internal TimeSpan SinceLastStop { get; init; } = TimeSpan.MaxValue;

    /// <summary>Hosts that are told to stop together learn of it within a second. The first of them must not leave
    /// its vote to the last.</summary>
    internal bool MayStopTogether => SinceLastStop < TimeSpan.FromSeconds(1);

    /// <summary>Drains that were submitted while too few nodes were running, each with the reason.</summary>
    internal IReadOnlyDictionary<RequestId, string> ImpossibleDrains { get; init; } =
        ImmutableDictionary<RequestId, string>.Empty;

    /// <summary>What nodes say of their disks; one that is not named counts as fine. A node whose disk is full gets no replica and no leadership, one whose disk is slow
    /// no leadership that it would hand over again.</summary>
    public IReadOnlyDictionary<NodeName, DiskReport> Disks { get; init; } = ImmutableDictionary<NodeName, DiskReport>.Empty;

    /// <summary>The nodes whose <see cref="Disks"/> have no room.</summary>
    [Obsolete("Use Disks."), EditorBrowsable(EditorBrowsableState.Never)]
    public IReadOnlySet<NodeName> Full
    {
        get => Disks.Where(disk => !disk.Value.HasRoom).Select(disk => disk.Key).ToImmutableSortedSet();
        init
        {
            var disks = Disks;
            Disks = disks.Keys.Union(value).ToImmutableDictionary(
                node => node,
                node => disks.GetValueOrDefault(node, DiskReport.Fine) with { HasRoom = !value.Contains(node) });
        }
    }

    /// <summary>The highest feature level that each node knows; of a node that has not said so, nothing.</summary>
    public IReadOnlyDictionary<NodeName, int> FeatureLevels { get; init; } = ImmutableDictionary<NodeName, int>.Empty;

    /// <summary>The level to which each node agrees now, if it waits before it agrees to the one that it knows.
    /// </summary>
    internal IReadOnlyDictionary<NodeName, int> AgreedLevels { get; init; } = ImmutableDictionary<NodeName, int>.Empty;

    /// <summary>What the leader of each group says, where it is known.</summary>
    public IReadOnlyDictionary<GroupId, GroupMembersFact> Members { get; init; } = ImmutableDictionary<GroupId, GroupMembersFact>.Empty;

    /// <summary>The replicas that have caught up, on the nodes that can be heard now.</summary>
    internal IReadOnlySet<ReplicaId> CaughtUp { get; init; } = ImmutableHashSet<ReplicaId>.Empty;

    /// <summary>What shards hold; one whose size is unknown is left out.</summary>
    public IReadOnlyDictionary<ShardId, long> ShardBytes { get; init; } = ImmutableDictionary<ShardId, long>.Empty;

    /// <summary>Whether a node would get too much load if it led a group. Null if load does not count.</summary>
    internal Func<GroupId, NodeName, bool>? Overloads { get; init; }

    /// <summary>Where groups are best led. Null if all nodes are equally good.</summary>
    internal LeaderPreference? Preference { get; init; }

    /// <summary>This holder has had the epoch. When another has it now, this one is deposed and directs nothing more under its name: two that took
    /// the epoch from each other in turn would both get nothing done. Who is still meant to direct takes a new name.</summary>
    public bool HadEpoch { get; init; }

    /// <summary>The node can be heard now, and is not about to stop.</summary>
    internal bool IsRunning(NodeName node) => !GoneFor.ContainsKey(node) && !Stopping.Contains(node);
}
