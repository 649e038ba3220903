using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Simulation.Disks;

namespace ShardedKv.Simulation.Checks;

/// <summary>Writes are refused for full disks only while no majority of the group has room, by what the replica was told last.
/// Deletes, lock renewals and lock releases are never refused: simulated disks keep their reserve.</summary>
internal sealed class WriteRefusalCheck(ReplicaDisk disk)
{
    private ImmutableSortedDictionary<ReplicaId, NodeName>? _nodes;
    private ImmutableDictionary<NodeName, DiskReport> _reports = ImmutableDictionary<NodeName, DiskReport>.Empty;
    private Membership? _members;

    /// <summary>On each tick.</summary>
    public void Told(
        ImmutableSortedDictionary<ReplicaId, NodeName> nodes,
        ImmutableDictionary<NodeName, DiskReport> reports,
        Membership members) => (_nodes, _reports, _members) = (nodes, reports, members);

    /// <param name="members">In force now; the replica may go by those of its last tick.</param>
    public void Refused(Membership members)
    {
        if (_members is not null && HaveSpace(_members) && HaveSpace(members))
        {
            throw new PropertyViolation(Property.FullDisks, $"{disk.Replica} of {disk.Group} refuses a write, and a majority of {members} has room");
        }
    }

    public void Refused(ReadOnlyMemory<byte> command)
    {
        if (GroupCommand.TryRead(command, FeatureLevels.Known, out var read) && read.Kind == GroupCommandKind.Write
            && read.Write.Request.Kind is var kind
            and (RequestKind.Delete or RequestKind.CompareAndDelete or RequestKind.RenewLock or RequestKind.ReleaseLock))
        {
            throw new PropertyViolation(Property.FullDisks, $"{disk.Replica} of {disk.Group} refuses a {kind}");
        }
    }

    private bool HaveSpace(Membership members) => Quorums.Of(members, voter =>
        _nodes!.TryGetValue(voter, out var node) && _reports.TryGetValue(node, out var report) && report.HasSpace);
}
