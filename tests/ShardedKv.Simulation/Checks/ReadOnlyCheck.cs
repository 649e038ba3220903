using ShardedKv.Core.Configurations;
using ShardedKv.Core.Life;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;
using ShardedKv.Simulation.Disks;

namespace ShardedKv.Simulation.Checks;

/// <summary>A read-only node never gets a voting replica, and its replicas never vote, campaign or lead. They keep no
/// leader from compacting its log, and in the end they have the state of the voters.</summary>
/// <remarks>A recovery makes two exceptions. It can make the node a voter, and it can tell a read-only replica to lead
/// its group until a voter has copied it.</remarks>
/// <param name="nodes">The nodes that were started as read-only. After a recovery, the meta group's record counts.
/// </param>
internal sealed class ReadOnlyCheck(IReadOnlySet<NodeName> nodes)
{
    // A replica's number is unique in the cluster, and is never given twice.
    private readonly HashSet<ReplicaId> _replicas = [];
    private readonly HashSet<ReplicaId> _takingOver = [];
    private readonly HashSet<ReplicaId> _standbys = [];

    /// <summary>The gets and listings that read-only replicas have answered from their own stores.</summary>
    public long Reads { get; set; }

    /// <summary>The read-only replicas that a recovery has told to take over their groups.</summary>
    public int TakeOvers => _takingOver.Count(_replicas.Contains);

    /// <summary>Whether the replica is or was placed as a read-only one, and was not told to take over.</summary>
    public bool Has(ReplicaId replica) => _replicas.Contains(replica) && !_takingOver.Contains(replica);

    /// <summary>As <see cref="Has"/>, or a standby that has not been promoted. No group waits for either.</summary>
    public bool OnlyLearns(ReplicaId replica) => Has(replica) || _standbys.Contains(replica);

    /// <summary>A recovery tells the replica to become the only member of its group.</summary>
    public void TakesOver(ReplicaId replica) => _takingOver.Add(replica);

    /// <summary>Called for every committed state of the meta group or its stand-in.</summary>
    public void Placed(MetaState state)
    {
        foreach (var placement in state.Placements.Values)
        {
            _standbys.UnionWith(placement.Standbys.Select(replica => replica.Replica));
            _standbys.ExceptWith(placement.Replicas.Select(replica => replica.Replica));
            Placed(
                placement.Group,
                [.. placement.Replicas, .. placement.Standbys],
                [.. placement.ReadOnly.Except(placement.Standbys)],
                state.Recovery is null ? null : IsReadOnly);
        }

        bool IsReadOnly(ReplicaPlacement replica) =>
            state.IsReadOnly(replica.Node) && state.Nodes[replica.Node].Incarnation == replica.Incarnation;
    }

    /// <param name="isReadOnly">Whether a replica is on a read-only node. Null goes by the nodes' settings.</param>
    public void Placed(
        GroupId group, IReadOnlyList<ReplicaPlacement> voters, IReadOnlyList<ReplicaPlacement> readOnly,
        Func<ReplicaPlacement, bool>? isReadOnly = null)
    {
        isReadOnly ??= replica => nodes.Contains(replica.Node);
        if (voters.FirstOrDefault(replica => isReadOnly(replica) && !IsHandingOver(replica)) is { } voting)
        {
            throw Violation($"{group} has the voting replica {voting.Replica} on {voting.Node}");
        }

        if (readOnly.FirstOrDefault(replica => !isReadOnly(replica)) is { } stray)
        {
            throw Violation($"{group} has a read-only replica on the voting node {stray.Node}");
        }

        _replicas.UnionWith(readOnly.Select(replica => replica.Replica));

        bool IsHandingOver(ReplicaPlacement replica) => replica.IsLeaving && _takingOver.Contains(replica.Replica);
    }

    public void Written(ReplicaDisk disk, ReplicaEvent replicaEvent)
    {
        foreach (var entry in replicaEvent.Entries.Where(entry => entry.Kind == EntryKind.Membership))
        {
            var members = MembershipCodec.Decode(entry.Payload);
            if (_replicas.Any(replica => members.HasVoter(replica) && Has(replica)))
            {
                throw Violation($"{disk} writes the members {members}, which give a read-only replica a vote");
            }
        }
    }

    /// <remarks>A learner may request pre-votes, because that is how it looks for its leader.</remarks>
    public void Sent(ReplicaDisk disk, Message message)
    {
        if (message is RequestVote or PreVoteReply { Granted: true } or VoteReply { Granted: true }
            && Has(disk.Replica))
        {
            throw Violation($"{disk} is read-only, and takes part in an election with {message.GetType().Name}");
        }
    }

    public void Led(ReplicaDisk disk)
    {
        if (Has(disk.Replica))
        {
            throw Violation($"{disk} is read-only, and leads its group");
        }
    }

    /// <summary>A leader has just had the chance to compact its log. Apart from the tail, and from entries that are too
    /// few to be worth a compaction, it may keep only as many bytes as a snapshot or a copy may hold back.</summary>
    /// <param name="start">The log begins after this index.</param>
    /// <param name="durable">The leader's store is durable up to this index.</param>
    public static void Compacted(
        ReplicaDisk leader, LogIndex start, LogIndex durable, CompactionOptions limits, CommittedLog committed)
    {
        var heldBytes = 0L;
        for (var index = start.Value + limits.EntriesMin + 1; index <= durable.Value - limits.TailEntriesMax; index++)
        {
            heldBytes += committed.At(new LogIndex(index))!.Entry.Payload.Length;
        }

        if (heldBytes > limits.HeldBytesMax)
        {
            throw new PropertyViolation(
                Property.LogBound,
                $"{leader} leads and keeps its log from {start} on, although its store is durable up to {durable}");
        }
    }

    /// <summary>Called when the group has settled.</summary>
    public static void CaughtUp(ReplicaDisk readOnly, ReplicaDisk voter)
    {
        if (readOnly.Store.Applied != voter.Store.Applied || readOnly.Store.Hash != voter.Store.Hash)
        {
            throw Violation(
                $"{readOnly} ends at {readOnly.Store.Applied}, and differs from {voter} at {voter.Store.Applied}");
        }
    }

    private static PropertyViolation Violation(string sentence) => new(Property.ReadOnly, sentence);
}
