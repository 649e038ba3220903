using Akka.Event;
using Google.Protobuf;
using ShardedKv.Actors.Peers;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Integrity;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Actors.Integrity;

/// <summary>Does what a <see cref="StateComparisons"/> decides: tells nodes what the replicas here noted, and the operator what differs.</summary>
/// <param name="withdraw">A replica here must serve no more.</param>
internal sealed class ComparisonWork(
    PeerTable peers, ILoggingAdapter log, Action<GroupId, HashComparison.SelfDiffers> withdraw)
{
    private readonly StateComparisons _comparisons = new();

    /// <summary>As in <see cref="StateComparisons"/>.</summary>
    public void Noted(CheckpointReport noted, Membership members, IEnumerable<NodeName> nodes, MonotonicTime now) =>
        Evaluate(noted.Group, _comparisons.HandleLocalCheckpoint(noted, members, nodes, now));

    /// <param name="membersOf">Null for a group without a running replica here.</param>
    public void Read(PeerMessage peerMessage, Func<GroupId, Membership?> membersOf)
    {
        IReadOnlyList<CheckpointReport> reports;
        try
        {
            reports = StateReportCodec.Decode(peerMessage.Body);
        }
        catch (InvalidProtocolBufferException broken)
        {
            log.Warning("Cannot read the state hashes sent by {0}: {1}", peerMessage.Peer, broken.Message);
            return;
        }

        foreach (var noted in reports)
        {
            Evaluate(noted.Group, _comparisons.HandlePeerCheckpoint(noted, membersOf(noted.Group)));
        }
    }

    /// <summary>As in <see cref="StateComparisons"/>.</summary>
    public void Forget(GroupId group) => _comparisons.Forget(group);

    /// <summary>Now and then: one message for each node that has something to hear.</summary>
    public void Send(MonotonicTime now)
    {
        foreach (var (node, items) in _comparisons.Due(now, peers.Contains))
        {
            peers.Tell(node, new PeerMessage(node, PeerMessageKind.StateReports, StateReportCodec.Encode(items)));
        }
    }

    private void Evaluate(GroupId group, HashComparison? verdict)
    {
        switch (verdict)
        {
            case HashComparison.SelfDiffers differs:
                withdraw(group, differs);
                break;
            case HashComparison.OthersDiffer others:
                log.Error(
                    "Group {0}: the state of {1} at {2} differs from that of the majority",
                    group, string.Join(", ", others.Replicas), others.At);
                break;
            case HashComparison.Undecided undecided:
                log.Error(
                    "Group {0}: the states of {1} at {2} differ and no majority agrees; compare their data before trusting any",
                    group, string.Join(", ", undecided.Replicas), undecided.At);
                break;
        }
    }
}
