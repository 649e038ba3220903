using System.Collections.Immutable;

namespace ShardedKv.Actors.Status;

/// <summary>The status of one Raft group, according to the newest term that any of its replicas reported.</summary>
/// <param name="Group">The group's number. Group 0 is the meta group.</param>
/// <param name="LeaderNode">The leader's node, or null if no replica that answered knows a leader.</param>
/// <param name="Term">The Raft term.</param>
/// <param name="Commit">The leader's commit index, or the highest reported one if there is no leader.</param>
/// <param name="Applied">The index of the last log entry that was applied.</param>
/// <param name="Replicas">The group's replicas, except for standbys and those on read-only nodes.</param>
public sealed record GroupRow(
    int Group, string? LeaderNode, long Term, long Commit, long Applied, ImmutableArray<ReplicaRow> Replicas)
{
    /// <summary>
    /// The number of the newest shard map that the group has applied, or null if none of its replicas answered.
    /// </summary>
    public long? Configuration { get; init; }

    /// <summary>
    /// The shards that the group has handed over, but still keeps until their new group confirms that it has them. They
    /// are ordered by number.
    /// </summary>
    public ImmutableArray<int> Frozen
    {
        get => field.IsDefault ? [] : field;
        init;
    }

    /// <summary>The replicas on read-only nodes. They never vote, so they count towards no majority.</summary>
    public ImmutableArray<ReplicaRow> ReadOnlyReplicas
    {
        get => field.IsDefault ? [] : field;
        init;
    }

    /// <summary>The replicas of a group with one voter that keep a copy until there can be three voters. They count
    /// towards no majority.</summary>
    public ImmutableArray<ReplicaRow> Standbys
    {
        get => field.IsDefault ? [] : field;
        init;
    }

    /// <summary>True if the group is being removed. It gets no new shards, and is dissolved once it is empty.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>
    /// True if no majority of the group's nodes has enough free disk space, so that it accepts only writes that free
    /// space.
    /// </summary>
    public bool RefusesWrites { get; init; }
}
