using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>Compares a group's desired placement with the membership that its leader reports.</summary>
/// <param name="Fact">The leader's report. Null while no leader reports a settled membership.</param>
internal sealed record PlacedGroup(Placement Placement, GroupMembersFact? Fact)
{
    /// <summary>Whether a membership change is in progress: the placement still has a leaving replica, or a new replica
    /// does not vote yet.</summary>
    public bool IsChanging { get; } = Placement.Replicas.Any(replica => replica.IsLeaving)
        || (Fact is not null && Placement.Staying.Any(replica => !Fact.Members.Voters.Contains(replica.Replica)));

    /// <summary>Whether the change in progress only removes voters. It may need a voter that has failed since, so it
    /// must not keep that voter from being replaced or dropped.</summary>
    public bool IsShrinking => Fact is not null && !Placement.Staying.Any(IsJoining)
        && Placement.Replicas.Any(replica => replica.IsLeaving && !IsJoining(replica));

    /// <summary>Whether the replica has left the group's membership for good. The newest staying replica must be a
    /// member too, because then no leader applies an older placement
    /// (<see cref="Engine.Members.GroupMembers"/>).</summary>
    public bool HasRemoved(ReplicaPlacement leaving) =>
        Fact is not null && Fact.PlacementVersion >= Placement.Version && !Fact.Members.HasMember(leaving.Replica)
        && Fact.Members.HasMember(Placement.Staying.Max(replica => replica.Replica));

    /// <summary>Whether the replica is being added and does not vote yet. Without a leader's report, the newest replica
    /// is assumed to be the one.</summary>
    public bool IsJoining(ReplicaPlacement replica) => Fact is null
        ? replica.Replica == Placement.Replicas.Max(each => each.Replica)
        : !Fact.Members.Voters.Contains(replica.Replica);
}
