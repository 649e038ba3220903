using System.Collections.Immutable;
using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Groups;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Sessions;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Life;
using ShardedKv.Raft;

namespace ShardedKv.Core.Life;

/// <summary>A replica between its journal, its store and the network: decides what is written, sent, applied and answered, and in
/// which order. One caller; each input is followed by draining <see cref="TryNextEffect"/>. Made by <see cref="Recovery"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReplicaLife
{
    /// <summary>Names the write of the reset that a recovery may begin with; the replica's own tokens count from 1.</summary>
    private static readonly PersistToken ResetToken = new(0);

    private readonly LifeParts parts;
    private readonly Replica replica;
    private readonly ReadyCarrier carrier;
    private bool resetting;
    private bool stopped;
    private bool isInBatch;

    /// <param name="reset">To be journalled before the replica takes part; null: nothing is.</param>
    /// <param name="deletable">Events that an earlier life could have deleted.</param>
    internal ReplicaLife(LifeParts parts, ReplicaEvent? reset, JournalSequence? deletable)
    {
        this.parts = parts;
        replica = parts.Replica;
        carrier = new ReadyCarrier(parts);
        if (deletable is { } upTo)
        {
            parts.Effects.Emit(new DeleteJournal(upTo));
        }

        if (reset is not null)
        {
            resetting = true;
            parts.Journal.Write(reset, ResetToken, []);
        }
    }

    public ReplicaStatus Status => replica.Status;

    /// <summary>The group is idle: ticks may be left out, all of them or most, until another input comes. Who leaves ticks out reports
    /// lost nodes by NodeSuspected.</summary>
    public bool IsAsleep => TakesPart && replica.IsAsleep;

    /// <summary>The group's, as of the newest input; null before the first tick.</summary>
    internal LogTime? LogTime => parts.Clock.Now;

    internal bool Leads => parts.Leader.LeadsItself;

    /// <summary>What the log's entries and the commands for the next ones take in memory.</summary>
    internal long LogBytes => parts.Log.Between(parts.Log.Start, parts.Log.Last) + parts.Proposals.BufferedBytes;

    /// <summary>Null while the replica takes no part in its group, or knows no leader.</summary>
    internal ReadStanding? ReadStanding => !TakesPart || !parts.Clock.Runs ? null
        : replica.Authority is ({ } commit, var members, var isSoleVoter, var leaseEnd)
            ? new ReadStanding(commit, isSoleVoter, leaseEnd, parts.Reads.FreshAt, replica.Term, members)
            : new ReadStanding(LogIndex.Zero, IsSoleVoter: false, LeaseEnd: null, parts.Reads.FreshAt, replica.Term);

    private bool TakesPart => !resetting && !stopped;

    /// <summary>Once a tick of the settings (20 ms by default). Time that passes while the log is being reset does not count.</summary>
    /// <param name="applied">The log time that the store's newest applied entry left: entries made here go on from it.</param>
    public void Tick(MonotonicTime now, LogTime applied)
    {
        parts.Clock.Tick(now, applied);
        parts.TimeIs(now);
        if (TakesPart)
        {
            parts.Transfer.Tick();
            parts.Proposals.Tick();
            replica.Tick(now);
            parts.Hung.Tick(parts.Journal.Oldest);
            parts.Disk.Tick();
            Settle();
        }
    }

    /// <summary>For callers that name the argument <c>wallClock</c>. Only <c>in</c> makes it another overload.</summary>
    [Obsolete("Pass the log time of the newest applied entry as 'applied'."), EditorBrowsable(EditorBrowsableState.Never)]
    public void Tick(MonotonicTime now, in LogTime wallClock) => Tick(now, applied: wallClock);

    /// <summary>No tick: only what bounded reads are judged by. The caller tells it before every input that carries no time: a
    /// process that stood still finds answers before its next tick, and they are as old as its rest was long.</summary>
    public void TimeIs(MonotonicTime now) => parts.TimeIs(now);

    /// <summary>The process was paused since the last input. That time does not count as log time.</summary>
    internal void StoodStillUntil(MonotonicTime now) => parts.Clock.SkipTo(now);

    /// <summary>How much memory the node has for this log now; see <see cref="LogRoom"/>.</summary>
    internal void LogRoomIs(long bytes)
    {
        if (parts.RoomIs(bytes) || IsAsleep)
        {
            CompactWhenDue();
        }
    }

    /// <summary>How the disks are that the group's replicas write to, this one's included, as far as their nodes have said. Decides who had better lead.</summary>
    public void DisksAre(GroupDisks disks) => parts.Disk.Know(disks);

    /// <summary>The voters whose disks are full, when no majority has room: clients' writes are to be refused then. Else empty, whatever this replica's own disk is like.</summary>
    public ImmutableArray<ReplicaId> WithoutRoom => parts.Disk.WithoutRoom;

    /// <summary>What a write to the journal takes, and when that was last learned. For what this node says of its disk.</summary>
    public (TimeSpan Time, MonotonicTime At) JournalPace => (parts.Journal.Times.Time, parts.Journal.Times.At);

    /// <summary>As <see cref="Replica.AllowSleep"/>. A tick has to follow.</summary>
    internal void AllowSleep(bool isAllowed) => replica.AllowSleep(isAllowed);

    internal bool IsJoining => replica.IsJoining;

    internal LogPosition DurableCommit => replica.DurableCommit;

    internal ImmutableArray<Entry> Unapplied => replica.EntriesAfter(Status.Applied);

    /// <summary>As <see cref="Replica.RestoreCommit"/>. A voter learns what is committed only from its group.</summary>
    internal void RestoreCommit(LogPosition committed)
    {
        if (!Status.Membership.HasVoter(parts.Self))
        {
            replica.RestoreCommit(committed);
            Pump();
        }
    }

    internal void SetReadOnlyLearners(ImmutableArray<ReplicaId> learners) => replica.SetReadOnlyLearners(learners);

    internal void ReportSilenceInVotes() => replica.ReportSilenceInVotes();

    internal void AvoidSplitVotes(bool avoids) => replica.AvoidSplitVotes(avoids);

    /// <summary>Starts an election now, without waiting for the timeout.</summary>
    public void Campaign()
    {
        if (TakesPart)
        {
            replica.Campaign();
            Settle();
        }
    }

    /// <summary>As <see cref="Replica.TakeOver"/>, with one command in the entry.</summary>
    internal void TakeOver(ReadOnlyMemory<byte> command)
    {
        if (TakesPart && replica.TakeOver(EntryBatchCodec.Encode(parts.Clock.Now ?? default, [command])))
        {
            parts.Reads.RefuseConfirmed();
            parts.Memberships.End();
            Settle();
        }
    }

    /// <summary>The node of another replica is thought lost. Wakes a group that sleeps and listens to it; one that is awake finds out by itself.</summary>
    public void NodeSuspected(ReplicaId suspect)
    {
        if (TakesPart)
        {
            replica.NodeSuspected(suspect);
            Settle();
        }
    }

    /// <summary>While the log is being reset, or at a bound of the options, messages are dropped: the sender sends again. So is what was
    /// meant for another replica, one that this node hosted before: replica numbers are never given twice.</summary>
    public void Receive(Message message)
    {
        if (TakesPart && message.To == parts.Self && !parts.IsOverfull(message))
        {
            replica.Step(message);
            Settle();
        }
    }

    /// <summary>What is in this entry of the log, which is not committed yet; empty when it was not proposed in this life.</summary>
    public ImmutableArray<ProposalTag> ProposedAt(LogPosition position) => parts.Proposals.At(position);

    /// <summary>Buffers the command. With no journal write out it becomes an entry at once, together with what is buffered;
    /// otherwise it joins the entry made when the write is done. It is answered exactly once: by an Apply that names the tag, or by
    /// a RefuseProposals.</summary>
    public void Submit(ProposalTag tag, ReadOnlyMemory<byte> command) => Submit(tag, command, isOwn: false);

    /// <param name="isOwn">Whether the group proposes the command itself, and not for a client.</param>
    internal void Submit(ProposalTag tag, ReadOnlyMemory<byte> command, bool isOwn)
    {
        if (!TakesPart || !parts.Leader.LeadsItself)
        {
            parts.Effects.Refuse([tag], RefusalKind.NotLeader, parts.Leader.Hint);
            if (IsAsleep)
            {
                // The client may have come here because the leader does not answer.
                replica.Wake();
                Pump();
            }
        }
        else
        {
            parts.Proposals.Submit(tag, command, isOwn);
            PumpUnlessInBatch();
        }
    }

    /// <summary>As in <see cref="LifeOptions"/>, within the memory that the node has left.</summary>
    internal long ProposalBytesMax => parts.Options.ProposalBytesMax;

    /// <inheritdoc cref="Compaction.IsFarBehind"/>
    internal bool IsFarBehind(LogIndex match) =>
        parts.Options.Compaction is { } limits && Compaction.IsFarBehind(limits, parts.Log, Status.Commit, match);

    /// <summary>While it is on, submitted commands are buffered and make no entry.</summary>
    internal void HoldCommands(bool isOn)
    {
        parts.Proposals.IsHeld = isOn;
        Pump();
    }

    /// <summary>Asks for a read; answered exactly once, by ServeReads, ServeLeaseReads or RefuseReads.</summary>
    /// <param name="now">The time of asking; one before that of the last tick counts as that.</param>
    public void Read(ReadTag tag, ReadMode mode, MonotonicTime now)
    {
        if (!TakesPart)
        {
            parts.Effects.Refuse([tag], RefusalKind.NotLeader, null);
        }
        else
        {
            parts.Reads.Ask(tag, mode, now, parts.Store.Applied);
            PumpUnlessInBatch();
        }
    }

    /// <summary>The commands and reads until <see cref="EndBatch"/> have arrived together. They share one entry and one
    /// round of confirmation.</summary>
    internal void BeginBatch() => isInBatch = true;

    internal void EndBatch()
    {
        isInBatch = false;
        Pump();
    }

    /// <summary>Asked after the values of a ServeLeaseReads were read: false means that they may be stale and must not be shown.</summary>
    public bool HoldsLease(Term term, MonotonicTime now) => TakesPart && replica.HoldsLease(term, now);

    /// <summary>Changes who belongs to the group; answered exactly once, by AnswerMembership.</summary>
    /// <param name="target">Not joint. New voters must be learners that have caught up.</param>
    public void ChangeMembers(MembershipTag tag, Membership target)
    {
        parts.Memberships.Proposed(tag, target, TakesPart ? replica.ProposeMembership(target) : new MembershipResult.NotLeader(null));
        Settle();
    }

    /// <summary>Hands leadership over; answered exactly once, by AnswerTransfer.</summary>
    public void TransferLeadership(TransferTag tag, ReplicaId target)
    {
        var result = TakesPart ? replica.TransferLeadership(target) : new TransferResult.NotLeader(null);
        parts.Transfer.Proposed(tag, target, parts.Leader.Term, result);
        Settle();
    }

    /// <summary>The oldest write that is out is durable.</summary>
    public void JournalWritten(PersistToken token)
    {
        if (stopped)
        {
            return;
        }

        var sends = parts.Journal.Complete(token);
        if (token == ResetToken)
        {
            resetting = false;
        }
        else
        {
            replica.Persisted(token);
            parts.Effects.Send(sends);
        }

        Settle();
    }

    /// <summary>Ends the life: what the disk holds is not known any more. Whoever waits is refused.</summary>
    public void JournalFailed(string reason) => End(reason);

    /// <summary>Ends the life: the store takes no more writes, or it is not known what it holds. Whoever waits is refused.</summary>
    public void StoreFailed(string reason) => End(reason);

    /// <summary>The store holds every entry up to <paramref name="index"/>.</summary>
    public void AppliedUpTo(LogIndex index)
    {
        if (stopped)
        {
            return;
        }

        parts.Store.AppliedUpTo(index);
        replica.Applied(index);
        parts.Proposals.AppliedUpTo(index);
        parts.Offers.Offer(parts.Store.Applied);
        parts.Install.Swap(parts.Store);
        parts.Reads.Serve(parts.Store.Applied);
        CompactWhenDue();
    }

    /// <summary>A crash keeps every entry up to <paramref name="index"/> in the store (IOrderedStore.Durable); the log may be compacted
    /// up to there. It may be told before AppliedUpTo.</summary>
    public void StoreDurable(LogIndex index)
    {
        if (!stopped)
        {
            parts.Store.DurableUpTo(index);
            CompactWhenDue();
        }
    }

    /// <summary>The part of the log that a source needs for its answer (<see cref="HandOffSource"/>): for changes, up to
    /// <see cref="HandOffBounds.LogBytesMax"/> of what the store holds; for rows none, but it has to be there when the rows are.</summary>
    /// <returns>Without gap; null: the log begins later.</returns>
    public IReadOnlyList<Entry>? LogFor(HandOffMessage pull) => pull switch
    {
        PullChanges changes => replica.AppliedAfter(changes.Since, HandOffBounds.LogBytesMax) is { } entries
            ? HandOffSource.RoundOf(changes, entries)
            : null,
        PullRows rows => rows.Since == LogIndex.Zero || rows.Since >= Status.LogStart.Index ? [] : null,
        _ => throw new ArgumentException("only rows and changes can be pulled", nameof(pull)),
    };

    /// <summary>What lies after each of them in the log is needed yet. One whose log is longer than the bound that holds for snapshots has no effect, and takes
    /// none from the others.</summary>
    public void HoldLog(ImmutableArray<LogIndex> from) => parts.LogHeldFrom = from;

    /// <summary>Answers MakeSnapshot.</summary>
    /// <param name="position">The store's, as it was pinned. It may be ahead of AppliedUpTo.</param>
    public void SnapshotMade(SnapshotId id, LogPosition position)
    {
        if (!stopped)
        {
            parts.Offers.Made(id, position, parts.Store.Applied);
            Settle();
        }
    }

    /// <summary>Answers MakeSnapshot; one is asked for again while it is wanted.</summary>
    public void SnapshotNotMade(SnapshotId id)
    {
        if (!stopped)
        {
            parts.Offers.NotMade(id);
        }
    }

    /// <summary>Answers FetchSnapshot: it is checked, and durable beside the store.</summary>
    public void SnapshotStaged(SnapshotId id)
    {
        if (!stopped)
        {
            parts.Install.Staged(id, parts.Store);
        }
    }

    /// <summary>Answers FetchSnapshot or SwapStore: the store is as before, and nothing of the snapshot is kept.</summary>
    public void SnapshotFailed(SnapshotId id)
    {
        if (!stopped)
        {
            parts.Install.Failed(id);
            Settle();
        }
    }

    /// <summary>Answers SwapStore: the store is the snapshot, durably.</summary>
    public void StoreSwapped(SnapshotId id)
    {
        if (stopped)
        {
            return;
        }

        var snapshot = parts.Install.Swapped(id);
        var index = snapshot.Position.Index;
        parts.Store.JumpTo(index);
        parts.Clock.Forget();

        // An empty log may have lost more than the snapshot covers.
        parts.Proposals.Passed(replica.Status.LastLog == snapshot.Position ? new LogIndex(long.MaxValue) : index, parts.Leader.Hint);
        parts.Memberships.Installed(snapshot);
        Pump();
        parts.Reads.Serve(parts.Store.Applied);
        Settle();
    }

    public bool TryNextEffect([NotNullWhen(true)] out LifeEffect? effect) => parts.Effects.TryNext(out effect);

    private void CompactWhenDue()
    {
        if (TakesPart)
        {
            parts.CompactWhenDue(isAtRest: IsAsleep);
            carrier.Pump();
        }
    }

    /// <summary>After an input that may change who leads.</summary>
    private void Settle()
    {
        if (stopped)
        {
            return;
        }

        parts.NoticeLeadership();
        Pump();
        parts.Offers.DropUnoffered();
    }

    private void PumpUnlessInBatch()
    {
        if (!isInBatch)
        {
            Pump();
        }
    }

    private void Pump()
    {
        if (TakesPart)
        {
            carrier.Pump();
        }
    }

    private void End(string reason)
    {
        if (!stopped)
        {
            stopped = true;
            parts.End(reason);
        }
    }
}
