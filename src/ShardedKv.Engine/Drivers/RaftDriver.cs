using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Life;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.HandOff;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Raft.Transfer;

namespace ShardedKv.Engine.Drivers;

/// <summary>Drives the Raft core for one run of a replica, from its recovery until it stops. It decides what is written
/// to the journal (the Raft log on disk), sent, applied to the store and answered, and in which order.</summary>
/// <remarks>
/// The class does no I/O, reads no clock and is not thread-safe. <see cref="RaftReplay.Finish"/> creates it. In a node,
/// <c>GroupReplica</c> calls it from within the replica's actor. For each input, the caller first gives the time
/// (<see cref="TimeIs"/>), then calls the input's method, and then performs the effects from
/// <see cref="TryNextEffect"/> in order until there are none. The completion of an effect, such as
/// <see cref="JournalWritten"/> or <see cref="AppliedUpTo"/>, is a further input.
/// <para>A write passes these steps: <c>Submit</c> buffers the command, <see cref="WriteJournal"/> and
/// <see cref="Send"/> replicate its entry, and <see cref="Apply"/> hands the entry out once it is committed. After
/// <see cref="StoreDurable"/> has covered the entry, it can be compacted.</para>
/// <para>A message that depends on a journal write is emitted only after that write is durable. Journal writes complete
/// in order, and entries are handed out in log order. Compaction never discards an entry that is not durable in the
/// store. Every proposal, read, membership change and leadership transfer is answered exactly once.</para>
/// <para>The replica takes no part in its group while recovery's reset of the log is being written, or after it has
/// stopped. It then drops messages and refuses requests. A stopped instance is never restarted: a new one is recovered
/// from disk.</para>
/// </remarks>
internal sealed class RaftDriver
{
    /// <summary>The token for the write of recovery's log reset. Raft's own tokens start at 1.</summary>
    private static readonly PersistToken ResetToken = new(0);

    private readonly ReplicaComponents parts;
    private readonly Replica replica;
    private readonly ReadyProcessor readyProcessor;
    private bool resetting;
    private bool stopped;
    private bool isInBatch;

    /// <param name="reset">An event that must be durable before the replica takes part in its group, or null if none is
    /// needed.</param>
    /// <param name="deletable">The last of the obsolete events that an earlier run may have failed to delete.</param>
    internal RaftDriver(ReplicaComponents parts, ReplicaEvent? reset, JournalSequence? deletable)
    {
        this.parts = parts;
        replica = parts.Replica;
        readyProcessor = new ReadyProcessor(parts);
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

    /// <summary>Whether the group is idle, so that the caller may skip some or all ticks until the next input. A caller
    /// that skips ticks must report lost nodes with <see cref="NodeSuspected"/>.</summary>
    public bool IsAsleep => IsParticipating && replica.IsAsleep;

    /// <summary>The group's log time as of the latest input. Null before the first tick.</summary>
    internal LogTime? LogTime => parts.Clock.Now;

    internal bool Leads => parts.Leader.IsLeader;

    /// <summary>The payload bytes that the log's entries and the buffered commands occupy in memory.</summary>
    internal long LogBytes => parts.Log.Between(parts.Log.Start, parts.Log.Last) + parts.Proposals.BufferedBytes;

    /// <summary>The facts that allow reads without asking the group. Null while the replica takes no part in its group
    /// or knows no leader.</summary>
    internal ReadAuthority? ReadAuthority => !IsParticipating || !parts.Clock.IsRunning ? null
        : replica.Authority is ({ } commit, var members, var isSoleVoter, var leaseEnd)
            ? new ReadAuthority(commit, isSoleVoter, leaseEnd, parts.Reads.FreshAt, replica.Term, members)
            : new ReadAuthority(LogIndex.Zero, IsSoleVoter: false, LeaseEnd: null, parts.Reads.FreshAt, replica.Term);

    private bool IsParticipating => !resetting && !stopped;

    /// <summary>Advances the timers. Call once per tick interval, which is 20 ms by default. Ticks during the reset of
    /// the log do not count towards timeouts.</summary>
    /// <param name="applied">The log time of the store's newest applied entry. New entries continue from it.</param>
    public void Tick(MonotonicTime now, LogTime applied)
    {
        parts.Clock.Tick(now, applied);
        parts.SetTime(now);
        if (IsParticipating)
        {
            parts.Transfer.Tick();
            parts.Proposals.Tick();
            replica.Tick(now);
            parts.Hung.Tick(parts.Journal.Oldest);
            parts.Disk.Tick();
            CheckLeadershipAndPump();
        }
    }

    /// <summary>Sets the current time without counting a tick. Call it before every input that has no time parameter.
    /// Otherwise a process that was paused would handle old answers before its next tick, and bounded reads would take
    /// them for fresh.</summary>
    public void TimeIs(MonotonicTime now) => parts.SetTime(now);

    /// <summary>Call when the process has been paused since the last input. The pause does not count as log
    /// time.</summary>
    internal void SkipPauseUntil(MonotonicTime now) => parts.Clock.SkipTo(now);

    /// <summary>Sets the bytes of memory that the node now grants to this log, and compacts the log if necessary; see
    /// <see cref="LogMemoryLimits"/>.</summary>
    internal void SetLogMemoryBudget(long bytes)
    {
        if (parts.SetMemoryBudget(bytes) || IsAsleep)
        {
            CompactWhenDue();
        }
    }

    /// <summary>Sets the reported state of the disks of the group's replicas, including this one's. It decides whether
    /// another replica should lead.</summary>
    public void DisksAre(GroupDisks disks) => parts.Disk.SetDisks(disks);

    /// <summary>The voters whose disks are full, if no quorum has free space. Clients' writes must then be refused.
    /// Otherwise it is empty, even if this replica's own disk is full.</summary>
    public ImmutableArray<ReplicaId> WithoutSpace => parts.Disk.FullVotersBlockingWrites;

    /// <summary>The recent latency of a journal write, and when it was last measured. The node uses it for its
    /// <see cref="DiskReport"/>.</summary>
    public (TimeSpan Time, MonotonicTime At) LogLatency => (parts.Journal.Times.Time, parts.Journal.Times.MeasuredAt);

    /// <summary>Calls <see cref="Replica.AllowSleep"/>. A tick must follow, because this method does not process Raft's
    /// output.</summary>
    internal void AllowSleep(bool isAllowed) => replica.AllowSleep(isAllowed);

    internal bool IsJoining => replica.IsJoining;

    internal LogPosition DurableCommit => replica.DurableCommit;

    internal ImmutableArray<Entry> Unapplied => replica.EntriesAfter(Status.Applied);

    /// <summary>Restores a learner's commit index from an earlier run; see <see cref="Replica.RestoreCommit"/>. A voter
    /// ignores the call, and learns what is committed only from its group.</summary>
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
        if (IsParticipating)
        {
            replica.Campaign();
            CheckLeadershipAndPump();
        }
    }

    /// <summary>Makes this replica the only member, to recover from a lost majority; see
    /// <see cref="Replica.TakeOver"/>. The command is appended to the log in the same write.</summary>
    internal void TakeOver(ReadOnlyMemory<byte> command)
    {
        if (IsParticipating && replica.TakeOver(EntryBatchCodec.Encode(parts.Clock.Now ?? default, [command])))
        {
            parts.Reads.RefuseConfirmed();
            parts.Memberships.End();
            CheckLeadershipAndPump();
        }
    }

    /// <summary>Call when another replica's node is suspected to be down. It wakes a sleeping group that relies on that
    /// replica. A group that is awake notices the failure through its timeouts.</summary>
    public void NodeSuspected(ReplicaId suspect)
    {
        if (IsParticipating)
        {
            replica.NodeSuspected(suspect);
            CheckLeadershipAndPump();
        }
    }

    /// <summary>Handles a Raft message. It is dropped while the log is being reset or a limit of
    /// <see cref="DriverOptions"/> is reached, and its sender then retries. A message for another replica ID is dropped
    /// too: IDs are never reused, so it is for a replica that this node hosted earlier.</summary>
    public void Receive(Message message)
    {
        if (IsParticipating && message.To == parts.Self && !parts.IsOverfull(message))
        {
            replica.Step(message);
            CheckLeadershipAndPump();
        }
    }

    /// <summary>Returns the proposals in an uncommitted entry, or none if this instance did not propose it.</summary>
    public ImmutableArray<ProposalTag> ProposedAt(LogPosition position) => parts.Proposals.At(position);

    /// <summary>Proposes a command. If no journal write is in flight, it normally becomes an entry at once, together
    /// with other buffered commands. Otherwise it joins the entry that is made when the write completes. It is answered
    /// exactly once, by an <see cref="Apply"/> that names the tag or by <see cref="RefuseProposals"/>.</summary>
    public void Submit(ProposalTag tag, ReadOnlyMemory<byte> command) => Submit(tag, command, isOwn: false);

    /// <param name="isOwn">Whether the group proposes the command itself, and not for a client.</param>
    internal void Submit(ProposalTag tag, ReadOnlyMemory<byte> command, bool isOwn)
    {
        if (!IsParticipating || !parts.Leader.IsLeader)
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

    /// <summary>The configured <see cref="DriverOptions.ProposalBytesMax"/>, lowered to fit the memory that the node
    /// has left.</summary>
    internal long ProposalBytesMax => parts.Options.ProposalBytesMax;

    /// <inheritdoc cref="Compaction.IsFarBehind"/>
    internal bool IsFarBehind(LogIndex match) =>
        parts.Options.Compaction is { } limits && Compaction.IsFarBehind(limits, parts.Log, Status.Commit, match);

    /// <summary>Pauses or resumes proposing. During the pause, submitted commands stay in the buffer.</summary>
    internal void HoldCommands(bool isOn)
    {
        parts.Proposals.IsHeld = isOn;
        Pump();
    }

    /// <summary>Refuses the commands that have been submitted, and are not in the log yet.</summary>
    internal void RefuseBuffered() => parts.Proposals.RefuseBuffered();

    /// <summary>Requests a read. It is answered exactly once, by <see cref="ServeReads"/>,
    /// <see cref="ServeLeaseReads"/> or <see cref="RefuseReads"/>.</summary>
    /// <param name="now">The time of the request. A time before the last tick counts as the time of that tick.</param>
    public void Read(ReadTag tag, ReadMode mode, MonotonicTime now)
    {
        if (!IsParticipating)
        {
            parts.Effects.Refuse([tag], RefusalKind.NotLeader, null);
        }
        else
        {
            parts.Reads.Request(tag, mode, now, parts.Store.Applied);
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

    /// <summary>Whether the leader's lease of this term is still valid. Call it after reading the values for a
    /// <see cref="ServeLeaseReads"/>. If it is false, they may be stale and must not be returned.</summary>
    public bool HoldsLease(Term term, MonotonicTime now) => IsParticipating && replica.HoldsLease(term, now);

    /// <summary>Proposes a membership change. It is answered exactly once, by <see cref="AnswerMembership"/>.</summary>
    /// <param name="target">The new membership, which must not be joint. New voters must be learners that have caught
    /// up.</param>
    public void ChangeMembers(MembershipTag tag, Membership target)
    {
        parts.Memberships.Proposed(
            tag, target, IsParticipating ? replica.ProposeMembership(target) : new MembershipResult.NotLeader(null));
        CheckLeadershipAndPump();
    }

    /// <summary>Starts a leadership transfer. It is answered exactly once, by <see cref="AnswerTransfer"/>.</summary>
    public void TransferLeadership(TransferTag tag, ReplicaId target)
    {
        var result = IsParticipating ? replica.TransferLeadership(target) : new TransferResult.NotLeader(null);
        parts.Transfer.Proposed(tag, target, parts.Leader.Term, result);
        CheckLeadershipAndPump();
    }

    /// <summary>Call when the oldest <see cref="WriteJournal"/> in flight is durable. It releases the messages that
    /// waited for the write.</summary>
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

        CheckLeadershipAndPump();
    }

    /// <summary>Stops the replica because the journal's content on disk is no longer known. All pending requests are
    /// refused.</summary>
    public void JournalFailed(string reason) => End(reason);

    /// <summary>Stops the replica because the store accepts no more writes, or its content is no longer known. All
    /// pending requests are refused.</summary>
    public void StoreFailed(string reason) => End(reason);

    /// <summary>Call when the store has applied every entry up to <paramref name="index"/>.</summary>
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

    /// <summary>Call when the store would keep every entry up to <paramref name="index"/> in a crash
    /// (<c>IOrderedStore.Durable</c>), so that the log may be compacted that far. The call may precede
    /// <see cref="AppliedUpTo"/> for the same index.</summary>
    public void StoreDurable(LogIndex index)
    {
        if (!stopped)
        {
            parts.Store.DurableUpTo(index);
            CompactWhenDue();
        }
    }

    /// <summary>Returns the entries that <see cref="HandOffSource"/> needs to answer a group that is copying a shard. A
    /// pull of changes gets applied entries, up to <see cref="HandOffBounds.LogBytesMax"/>. A pull of rows gets none,
    /// but the log must still reach back to the index that it names.</summary>
    /// <returns>Consecutive entries, or null if the needed ones have been compacted.</returns>
    public IReadOnlyList<Entry>? LogFor(HandOffMessage pull) => pull switch
    {
        PullChanges changes => replica.AppliedAfter(changes.Since, HandOffBounds.LogBytesMax) is { } entries
            ? HandOffSource.RoundOf(changes, entries)
            : null,
        PullRows rows => rows.Since == LogIndex.Zero || rows.Since >= Status.LogStart.Index ? [] : null,
        _ => throw new ArgumentException("only rows and changes can be pulled", nameof(pull)),
    };

    /// <summary>Asks compaction to keep the entries after each of these indexes, in place of the earlier holds. A hold
    /// that needs more than <see cref="CompactionOptions.HeldBytesMax"/> is ignored, and the others still
    /// apply.</summary>
    public void HoldLog(ImmutableArray<LogIndex> from) => parts.LogHeldFrom = from;

    /// <summary>Call when a <see cref="MakeSnapshot"/> has succeeded.</summary>
    /// <param name="position">The store's position in the snapshot. It may be ahead of the last
    /// <see cref="AppliedUpTo"/>.</param>
    public void SnapshotMade(SnapshotId id, LogPosition position)
    {
        if (!stopped)
        {
            parts.Offers.Made(id, position, parts.Store.Applied);
            CheckLeadershipAndPump();
        }
    }

    /// <summary>Call when a <see cref="MakeSnapshot"/> has failed. The replica asks again as long as it needs a
    /// snapshot.</summary>
    public void SnapshotNotMade(SnapshotId id)
    {
        if (!stopped)
        {
            parts.Offers.NotMade(id);
        }
    }

    /// <summary>Call when a <see cref="FetchSnapshot"/> has succeeded: the snapshot is verified, and durable next to
    /// the store.</summary>
    public void SnapshotStaged(SnapshotId id)
    {
        if (!stopped)
        {
            parts.Install.Staged(id, parts.Store);
        }
    }

    /// <summary>Call when a <see cref="FetchSnapshot"/> or <see cref="SwapStore"/> has failed. The store must be
    /// unchanged, and the snapshot discarded.</summary>
    public void SnapshotFailed(SnapshotId id)
    {
        if (!stopped)
        {
            parts.Install.Failed(id);
            CheckLeadershipAndPump();
        }
    }

    /// <summary>Call when a <see cref="SwapStore"/> has succeeded: the snapshot has durably replaced the
    /// store.</summary>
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

        // If the log is now empty, it may also have lost entries beyond the snapshot.
        parts.Proposals.RefuseReplacedBySnapshot(
            replica.Status.LastLog == snapshot.Position ? new LogIndex(long.MaxValue) : index, parts.Leader.Hint);
        parts.Memberships.Installed(snapshot);
        Pump();
        parts.Reads.Serve(parts.Store.Applied);
        CheckLeadershipAndPump();
    }

    /// <summary>Takes the next effect to perform. After each input, call it until it returns false.</summary>
    public bool TryNextEffect([NotNullWhen(true)] out DriverEffect? effect) => parts.Effects.TryNext(out effect);

    private void CompactWhenDue()
    {
        if (IsParticipating)
        {
            parts.CompactWhenDue(isAtRest: IsAsleep);
            readyProcessor.Pump();
        }
    }

    /// <summary>Reports a change of leadership, processes Raft's output, and drops unused snapshots. It follows every
    /// input that may change the leader.</summary>
    private void CheckLeadershipAndPump()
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
        if (IsParticipating)
        {
            readyProcessor.Pump();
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
