using ShardedKv.Raft.Leases;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Quiescence;
using ShardedKv.Raft.Reads;
using ShardedKv.Raft.Replication;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Raft.Transfer;

namespace ShardedKv.Raft.Leading;

/// <summary>
/// Holds the state and logic that a replica needs only while it leads: the followers' progress, the commit rule, read
/// confirmation, the lease, leadership transfer and the decision to sleep.
/// </summary>
/// <remarks>
/// <para><see cref="Elections.Election"/> creates one instance for each election that it wins, and
/// <see cref="ReplicaState.BecomeFollower"/> discards it, so an instance belongs to exactly one term.</para>
/// <para>The term and vote are durable before the instance exists. The leader only appends to its log. It commits an
/// entry by counting replicas only if the entry is of its own term, and counts itself only for entries on its own disk.
/// It confirms no read until it has committed an entry of its term.</para>
/// <para>Inputs mostly just record what is due. <see cref="Sender"/> builds the appends and heartbeats later, when the
/// caller takes the next <see cref="Ready"/>.</para>
/// </remarks>
internal sealed class Leadership
{
    /// <summary>
    /// The minimum interval between a sleeping leader's heartbeats to a read-only learner that is behind.
    /// </summary>
    private const long ReminderMilliseconds = 5_000;

    /// <summary>
    /// The number of election timeouts for which the leader keeps a snapshot for a silent read-only learner. On a slow
    /// link, the learner's heartbeats may queue behind the snapshot's chunks.
    /// </summary>
    private const long ReadOnlySilentTimeouts = 10;

    private readonly ReplicaState _state;
    private readonly Term _term;
    private readonly Action<RoundRead, LogIndex> _confirmed;
    private MonotonicTime _remindedAt;

    public Leadership(ReplicaState state)
    {
        _state = state;
        _term = state.Term;
        _confirmed = CompleteRead;
        Followers = new Followers(state.Self, state.Members.Current);
        AdoptMembership(next: state.Log.LastIndex.Next());
        Reads = new ReadRounds(state.Options.PendingReadsMax);
        Lease = new LeaseClock(state.Options.Lease);
        Offer = new SnapshotOffer(state.Options.ElectionTicksMax);
        Quiescing = new QuiesceNegotiation(state.Options.QuiesceAfterTicks);
        Sender = new Sender(state, this);
        MemberChanges = new MemberChanges(state, this);
        UncommittedBytes = state.Log.PayloadBytesAfter(state.Cursor.Commit);
    }

    /// <summary>See <see cref="ReplicaStatus.LeaderGapMilliseconds"/>.</summary>
    public long LeaderGapMilliseconds { get; init; }

    public Followers Followers { get; }

    public ReadRounds Reads { get; }

    public LeaseClock Lease { get; }

    public SnapshotOffer Offer { get; }

    public QuiesceNegotiation Quiescing { get; }

    public Sender Sender { get; }

    public MemberChanges MemberChanges { get; }

    /// <summary>The leadership transfer in progress, or null if there is none.</summary>
    public LeaderTransfer? Transfer { get; private set; }

    /// <summary>The total payload size of the entries after the commit index.</summary>
    public long UncommittedBytes { get; private set; }

    /// <summary>The first index that the log still holds.</summary>
    private LogIndex FirstIndex => _state.Log.Start.Index.Next();

    /// <summary>
    /// Whether the group could sleep: the whole log is committed and durable, no read, transfer or membership change is
    /// pending, and every follower except the read-only learners is responsive and has the whole log.
    /// </summary>
    private bool IsIdle
    {
        get
        {
            var last = _state.Log.LastIndex;
            return _state.Cursor.Commit == last && _state.HasCommittedInTerm && _state.Disk.Persisted == last
                && Transfer is null && !Reads.IsInFlight && !Reads.MayStart && !_state.Members.Current.IsJoint
                && Followers.All.All(each => each.IsReadOnly || (each.Match == last && !IsSilent(each)));
        }
    }

    /// <summary>
    /// False once the leader has not heard from a quorum for the longest election timeout (check-quorum, thesis §6.2).
    /// </summary>
    /// <remarks>
    /// A leader ignores requests for votes unless it ordered the election, so it must detect by itself that it is
    /// isolated.
    /// </remarks>
    private bool HearsQuorum =>
        _state.Ticks - Followers.Reached(_state.Ticks, static follower => follower.HeardTick)
            < _state.Options.ElectionTicksMax;

    public void Tick()
    {
        Sender.Tick();
        var installs = false;
        foreach (var follower in Followers.Span)
        {
            var timeouts = follower.IsReadOnly ? ReadOnlySilentTimeouts : 1;
            if (_state.Ticks - follower.HeardTick >= timeouts * _state.Options.ElectionTicksMax)
            {
                follower.HandleSilence(FirstIndex);
            }

            follower.CheckSnapshotTimeout(_state.Options.SnapshotTicksMax, FirstIndex, _state.Ticks);
            installs |= follower.State == ProgressState.Snapshot;
        }

        if (!installs)
        {
            Offer.Drop();
        }

        if (Transfer is { } transfer
            && (transfer.HasExpired(_state.Ticks) || (!transfer.IsTimeoutNowSent && IsSilent(transfer.Target))))
        {
            Transfer = null;
        }

        Quiescing.Tick(Quiescing.IsOn && _state.MaySleep && IsIdle);
        if (Quiescing.IsAsking && Followers.All.All(static follower => follower.IsReadOnly))
        {
            foreach (var follower in Followers.Span)
            {
                follower.HeartbeatDue = true;
            }

            _state.Sleep.Begin();
        }

        if (!HearsQuorum)
        {
            _state.BecomeFollower(leader: null);
        }
    }

    /// <summary>
    /// Replaces <see cref="Tick"/> while the leader sleeps. A read-only learner that is behind gets an occasional
    /// heartbeat, because it may not know who leads. If it does not answer one, the leader stops keeping a snapshot for
    /// it.
    /// </summary>
    public void TickAsleep()
    {
        if (_state.Now.Milliseconds - _remindedAt.Milliseconds < ReminderMilliseconds)
        {
            return;
        }

        _remindedAt = _state.Now;
        foreach (var follower in Followers.Span)
        {
            if (follower.IsReadOnly && follower.Match < _state.Log.LastIndex)
            {
                if (follower.IsReminded)
                {
                    follower.HandleSilence(FirstIndex);
                }

                (follower.IsReminded, follower.HeartbeatDue) = (true, true);
            }
        }

        Offer.AllowAsking();
        if (Followers.All.All(static follower => follower.State != ProgressState.Snapshot))
        {
            Offer.Drop();
        }
    }

    /// <summary>Call when the membership or the set of read-only learners has changed.</summary>
    public void MarkReadOnly()
    {
        foreach (var follower in Followers.Span)
        {
            follower.IsReadOnly = _state.IsReadOnly(follower.Replica);
        }
    }

    public LogPosition Append(EntryKind kind, ReadOnlyMemory<byte> payload)
    {
        Invariant.Holds(
            _state.Leadership == this && _state.Term == _term,
            "only the leader of the current term appends new entries");
        var entry = new Entry(_state.Log.LastIndex.Next(), _term, kind, payload);
        _state.Append(entry);
        UncommittedBytes += payload.Length;
        Quiescing.Stop();
        if (kind == EntryKind.Membership)
        {
            // The leader probes a new member with this entry first. The reply shows where the member's log ends.
            AdoptMembership(next: entry.Index);
        }

        return entry.Position;
    }

    public void HandleReply(AppendReply reply)
    {
        if (Followers.Find(reply.From) is not { } follower)
        {
            return;
        }

        Invariant.Holds(reply.ReadRound <= Reads.Round, "a follower answers a round that was started");
        follower.Heard(_state.Ticks, reply.ReadRound);
        ConfirmRounds();
        switch (reply)
        {
            case AppendAccepted accepted:
                Invariant.Holds(
                    accepted.Match <= _state.Log.LastIndex, "a follower's match lies within the leader's log");
                if (follower.Accepted(accepted.Match))
                {
                    AdvanceCommit();

                    // A read-only learner that has caught up with a sleeping group can now sleep, too.
                    follower.HeartbeatDue |= _state.Sleep.IsAsleep && follower.Match == _state.Log.LastIndex;
                }

                break;
            case AppendRejected rejected:
                follower.Rejected(rejected.Previous, NextToTry(rejected.Conflict), FirstIndex, _state.Ticks);
                break;
            default:
                throw new InvariantException("every type of append reply is handled");
        }
    }

    /// <summary>
    /// Drops the snapshot that a follower failed to install. A read-only learner's failure does not drop it while a
    /// member that is not read-only still needs it.
    /// </summary>
    public void HandleReply(SnapshotRefused reply)
    {
        var isKept = _state.IsReadOnly(reply.From)
            && Followers.All.Any(static follower => follower is { IsReadOnly: false, State: ProgressState.Snapshot });
        if (Offer.Current?.Id == reply.Id && !isKept)
        {
            Offer.Drop();
        }
    }

    public void HandleReply(QuiesceAgreed reply)
    {
        if (Followers.Find(reply.From) is { } follower)
        {
            follower.Heard(_state.Ticks, 0);
            if (IsIdle && Quiescing.RecordAgreement(reply.From, reply.Attempt, Followers.All))
            {
                Quiescing.Stop();
                _state.Sleep.Begin();
            }
        }
    }

    /// <summary>
    /// Handles a member's request for a read index. A former member gets no reply, and its reads time out.
    /// </summary>
    /// <remarks>
    /// The request proves that its sender was still in this term after its reads began. If the sender and this leader
    /// form a quorum, as two of three voters do, a round of heartbeats would prove nothing more, so the leader replies
    /// at once.
    /// </remarks>
    public void HandleReadIndexRequest(RequestReadIndex request)
    {
        if (Followers.Find(request.From) is not { } follower)
        {
            return;
        }

        var areQuorum = _state.Members.Current.IsQuorum(voter => voter == _state.Self || voter == request.From);
        if (areQuorum && _state.HasCommittedInTerm)
        {
            Quiescing.Stop();
            CompleteRead(new RoundRead(request.From, request.Request), _state.Cursor.Commit);

            // The follower serves the read only once it knows that commit index.
            follower.HeartbeatDue |= follower.SentCommit < _state.Cursor.Commit;
        }
        else
        {
            Reads.Add(request.From, request.Request);
        }
    }

    public void AdvanceCommit()
    {
        var before = _state.Cursor.Commit;

        // The leader's own durable index counts like any other (thesis §10.2.1).
        var quorumMatch = new LogIndex(
            Followers.Reached(_state.Disk.Persisted.Value, static follower => follower.Match.Value));
        _state.Cursor.CommitTo(CommitRule.Next(before, quorumMatch, _state.Log, _term));
        if (_state.Cursor.Commit == before)
        {
            return;
        }

        for (var index = before.Next(); index <= _state.Cursor.Commit; index = index.Next())
        {
            UncommittedBytes -= _state.Log[index].Payload.Length;
        }

        MemberChanges.Committed();
    }

    /// <summary>
    /// Finds the newest read round that a quorum has answered, confirms its reads and renews the lease.
    /// </summary>
    public void ConfirmRounds()
    {
        if (Reads.IsInFlight || Lease.IsOn)
        {
            var round = Followers.Reached(Reads.Round, static follower => follower.ReadRound);
            Lease.Confirm(round);
            Reads.Confirm(round, _confirmed);
        }
    }

    public TransferResult StartTransfer(ReplicaId target)
    {
        if (target == _state.Self || !_state.Members.Current.HasVoter(target))
        {
            return TransferResult.Impossible.Instance;
        }

        if (Transfer is not null || IsSilent(target))
        {
            return TransferResult.Busy.Instance;
        }

        Quiescing.Stop();
        Transfer = new LeaderTransfer(target, _state.Ticks + _state.Options.ElectionTicksMax);
        return TransferResult.Started.Instance;
    }

    public void Compacted()
    {
        foreach (var follower in Followers.Span)
        {
            follower.Compacted(FirstIndex);
        }
    }

    public void Wake()
    {
        Quiescing.Stop();
        Sender.HeartbeatNow();
    }

    /// <summary>
    /// Call when a member asks whether this sleeping leader is alive. The leader wakes and at once asks all members to
    /// sleep again. That request proves that it is alive, and it need not wait for another idle period because nothing
    /// else has happened.
    /// </summary>
    public void HandleLeaderProbe()
    {
        _state.Sleep.End();
        Quiescing.StartAttempt();
        Sender.HeartbeatNow();
    }

    private void CompleteRead(RoundRead read, LogIndex index)
    {
        if (read.Follower is { } follower)
        {
            _state.Outbox.SendNow.Add(
                new ReadIndexReply(read.Id, index) { From = _state.Self, To = follower, Term = _term });
        }
        else
        {
            _state.Outbox.ReadStates.Add(new ReadState(new ReadToken(read.Id), index));
        }
    }

    /// <summary>
    /// Whether the replica has not replied for two heartbeat intervals. Proposals are refused during a transfer, so a
    /// transfer to an unreachable target would block writes until its deadline.
    /// </summary>
    private bool IsSilent(ReplicaId replica) => Followers.Find(replica) is { } follower && IsSilent(follower);

    private bool IsSilent(Progress follower) => _state.Ticks - follower.HeardTick > 2 * _state.Options.HeartbeatTicks;

    private void AdoptMembership(LogIndex next)
    {
        Followers.Adopt(_state.Members.Current, member => new Progress(
            member,
            next,
            new InFlight(
                _state.Options.InFlightAppendsMax, _state.Options.InFlightBytesMax, _state.Options.AppendEntriesMax),
            _state.Ticks));
        MarkReadOnly();
    }

    /// <summary>
    /// Chooses the next index to send after a rejection. It skips a whole conflicting term at a time instead of one
    /// entry (end of Raft §5.3).
    /// </summary>
    private LogIndex NextToTry(LogPosition conflict)
    {
        if (conflict.Term == Term.Zero)
        {
            return conflict.Index;
        }

        var afterTerm = _state.Log.FirstIndexFrom(conflict.Term.Next());
        return _state.Log.TermAt(afterTerm.Before()) == conflict.Term ? afterTerm : conflict.Index;
    }
}
