using System.Collections.Immutable;
using ShardedKv.Raft.Elections;
using ShardedKv.Raft.Following;
using ShardedKv.Raft.Leases;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Raft.Transfer;

namespace ShardedKv.Raft;

/// <summary>
/// Implements Raft for one member of one group, as a deterministic state machine without I/O. The caller feeds it
/// ticks, messages and requests, and carries out the writes, sends and other work that it returns as
/// <see cref="Ready"/> batches.
/// </summary>
/// <remarks>
/// <para>Threading: the class is not thread-safe, and has no thread, clock, disk or network of its own. In a node, the
/// Engine's <c>RaftDriver</c> owns it and runs inside the replica's actor, so calls never overlap.</para>
/// <para>Calling order: first give one or more inputs, such as <see cref="Tick"/>, <see cref="Step"/>,
/// <see cref="Propose"/> or <see cref="ReadIndex"/>. Then call <see cref="TakeReady"/> while <see cref="HasReady"/> is
/// true, and carry out each batch. Report finished work with <see cref="Persisted"/> and <see cref="Applied"/>, which
/// are inputs too. After a failed write or an <see cref="InvariantException"/>, discard the object and recover a new
/// one from disk.</para>
/// <para>Invariants: the term never decreases, and the replica votes at most once per term. It sends no vote and
/// acknowledges no entry before that is durable. A committed entry is never overwritten. Entries are handed out for
/// applying in order, and only when they are both committed and durable on this replica. The last membership in the log
/// is in force, even before it commits.</para>
/// <para>An idle group can sleep (quiesce), which stops its heartbeats and election timeouts until an input wakes it.
/// See <see cref="IsAsleep"/>.</para>
/// <para>This class is a facade. <see cref="ReplicaState"/> holds the shared state, <see cref="Election"/> runs
/// elections, <see cref="Follower"/> handles the leader's messages, and <see cref="Leading.Leadership"/> exists while
/// the replica leads. Citations in this project refer to the Raft paper ("Raft") and to Ongaro's dissertation
/// ("thesis").</para>
/// </remarks>
internal sealed class Replica
{
    private readonly ReplicaState _state;
    private readonly Election _election;
    private readonly SnapshotInstaller _installing;
    private readonly Dispatcher _dispatcher;
    private ReplicaStatus? _status;

    /// <summary>Creates a replica that starts as a follower in its recovered term.</summary>
    /// <param name="state">The state that was recovered from disk.</param>
    /// <param name="seed">Seeds the election timeouts and the request numbers of forwarded reads. It must differ
    /// between the replicas of a group, and after each restart.</param>
    public Replica(ReplicaOptions options, RecoveredState state, ulong seed)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(state);
        options.Check();
        _state = new ReplicaState(options, state, seed);
        _election = new Election(_state);
        _installing = new SnapshotInstaller(_state);
        _dispatcher = new Dispatcher(_state, _election, new Follower(_state, _installing));
        if (options.Lease is not null && state.HardState.Term > Term.Zero)
        {
            // Just before it crashed, this replica may have renewed a leader's lease. It has no record of that, so it
            // keeps the promise as if it had.
            _state.Contact.Heard(_state.Ticks);
        }
    }

    /// <summary>An immutable view of the replica's current role, term, log indexes and membership.</summary>
    /// <remarks>
    /// Callers read it several times per input, so the same object is returned until something changes.
    /// </remarks>
    public ReplicaStatus Status => _status = ReplicaStatus.Of(_state, _status);

    /// <summary>Whether <see cref="TakeReady"/> has work for the caller.</summary>
    public bool HasReady =>
        _state.Outbox.HasReady(_state.Disk) || _installing.HasReady
        || _state.Disk.HardStateChanged || _state.Disk.LogStartChanged
        || _state.Disk.FirstUnissued <= _state.Log.LastIndex
        || NextHandOut > _state.Cursor.HandedOut
        || IsReadIndexRequestDue || IsLeaderProbeDue
        || (_state.Leadership?.Sender.HasWork() ?? false);

    /// <summary>
    /// Whether this replica sleeps because its group is idle. The caller may skip some or all ticks until an input
    /// wakes it, but must then report failed nodes with <see cref="NodeSuspected"/>.
    /// </summary>
    public bool IsAsleep => _state.Sleep.IsAsleep;

    /// <summary>
    /// What a leader needs to serve reads outside this object: its commit index and membership, and the two grounds on
    /// which it may skip a round of confirmation, namely being the only voter or holding a lease until the given time.
    /// It is null unless this replica leads and has committed an entry of its term.
    /// </summary>
    public (LogIndex Commit, Membership Members, bool IsSoleVoter, MonotonicTime? LeaseEnd)? Authority =>
        _state is { Leadership: { } leadership, HasCommittedInTerm: true }
            ? (_state.Cursor.Commit, _state.Members.Current, IsSoleVoter, leadership.Lease.Until)
            : null;

    /// <summary>The current term, which may not be durable yet.</summary>
    public Term Term => _state.Term;

    private bool IsSoleVoter => _state.Members.Current is { IsJoint: false, Voters: [var only] } && only == _state.Self;

    // The last index that may be handed out for applying. It does not advance while a snapshot is replacing the store.
    private LogIndex NextHandOut =>
        _installing.Pending is null ? _state.Cursor.NextHandOut(_state.Disk.Persisted) : _state.Cursor.HandedOut;

    // Both kinds of request carry the term, so they wait until the term is durable.
    private bool IsReadIndexRequestDue => _state.Forwarded.IsDue && _state.Disk.HardStateDurable;

    private bool IsLeaderProbeDue => _state.LeaderProbe.IsDue && _state.Disk.HardStateDurable;

    /// <summary>
    /// Advances the replica's timers by one tick. Call it at a fixed interval, with a time that never decreases.
    /// </summary>
    public void Tick(MonotonicTime now)
    {
        Invariant.Holds(now >= _state.Now, "monotonic time does not go back");
        _state.Now = now;
        _state.Contact.Ticked(now);
        _state.Silence.Ticked(now);
        if (_state.Sleep.IsAsleep)
        {
            if (_state.Sleep.Tick() && _state.Leadership is null)
            {
                _state.Wake(suspects: false);
            }

            _state.Leadership?.TickAsleep();
            return;
        }

        _state.Ticks++;
        if (_state.Leadership is { } leadership)
        {
            leadership.Tick();
        }
        else
        {
            TickWithoutLeading();
        }
    }

    private void TickWithoutLeading()
    {
        _state.LeaderProbe.Tick();
        _election.ProbeSilentLeader();
        if (!_state.Forwarded.Tick())
        {
            _state.Forwarded.FailAll(_state.Outbox.FailedReads);
        }

        if (_state.ElectionClock.Tick())
        {
            _election.TimedOut();
        }
        else
        {
            _election.Tick();
        }
    }

    /// <summary>
    /// Sets whether this replica delays its campaigns, so that any other replica that can win is elected first. Use it
    /// when this replica would be a poor leader. It takes effect with the next election timeout, and does not change
    /// how the replica votes.
    /// </summary>
    public void StandLast(bool last) => _state.ElectionClock.DelaysCampaign = last;

    /// <summary>
    /// Sets whether this replica may put its group to sleep when it leads, which it may by default. Passing false also
    /// wakes a sleeping leader.
    /// </summary>
    public void AllowSleep(bool isAllowed)
    {
        _state.MaySleep = isAllowed;
        if (!isAllowed && _state.Leadership is not null)
        {
            Wake();
        }
    }

    /// <summary>
    /// Whether this replica is not a voter and has not yet applied the entry that made it a member. Its store may then
    /// lack any data that the group had before that entry.
    /// </summary>
    public bool IsJoining => _state.IsJoining;

    /// <summary>
    /// The last entry that is both committed and durable on this replica, or the log's start if there is none.
    /// </summary>
    public LogPosition DurableCommit => _state.DurableCommit;

    /// <summary>Returns the entries that the log holds after an index, whether or not they are committed.</summary>
    public ImmutableArray<Entry> EntriesAfter(LogIndex index) => _state.Log.Slice(
        (index > _state.Log.Start.Index ? index : _state.Log.Start.Index).Next(), _state.Log.LastIndex);

    /// <summary>
    /// Restores the commit index from a <see cref="DurableCommit"/> that was saved before a restart, if the log still
    /// has that entry. Logs that share an entry are equal up to it, so this is safe however old the position is.
    /// </summary>
    public void RestoreCommit(LogPosition committed) =>
        _state.Cursor.CommitTo(_state.Log.Holds(committed) ? committed.Index : LogIndex.Zero);

    /// <summary>
    /// Sets the learners that will never become voters. The group sleeps without waiting for them, and they catch up
    /// without waking it. Every replica should get the same list, but safety does not depend on that.
    /// </summary>
    public void SetReadOnlyLearners(ImmutableArray<ReplicaId> learners)
    {
        _state.ReadOnlyLearners = learners.IsDefault ? [] : learners;
        _state.Leadership?.MarkReadOnly();
    }

    /// <summary>
    /// Makes this replica's future votes report how long it has not heard from a leader. The winner derives
    /// <see cref="ReplicaStatus.LeaderGapMilliseconds"/> from these reports.
    /// </summary>
    /// <remarks>
    /// Builds that predate version 4 of the message format reject such votes, so call this only when all voters support
    /// that version.
    /// </remarks>
    public void ReportSilenceInVotes() => _state.Silence.IsReported = true;

    /// <summary>
    /// Sets whether this replica withdraws in favor of a rival that asks for pre-votes at the same time. Between
    /// distant replicas, random timeouts alone often end in a split vote, which costs another timeout.
    /// </summary>
    public void AvoidSplitVotes(bool avoids) => _election.AvoidsSplitVotes = avoids;

    /// <summary>
    /// Wakes this replica if it sleeps. A leader resumes its heartbeats, and a follower asks whether its leader is
    /// alive.
    /// </summary>
    public void Wake() => _state.Wake(suspects: false);

    /// <summary>
    /// Starts a pre-vote without waiting for the election timeout. No campaign starts if this replica leads, has
    /// recently heard from a leader, or has no vote.
    /// </summary>
    /// <remarks>
    /// This cannot depose a live leader, whose lease may rely on the voters' promises. Only the leader itself can force
    /// an election, by sending <see cref="TimeoutNow"/>.
    /// </remarks>
    public void Campaign()
    {
        _state.Wake(suspects: false);
        _election.PreCampaign();
    }

    /// <summary>
    /// Handles a message from another replica. Stale, duplicate and irrelevant messages are harmless.
    /// </summary>
    /// <exception cref="MessageFormatException">The message contains a membership that this build cannot read. The
    /// replica's state is unchanged.</exception>
    public void Step(Message message)
    {
        ArgumentNullException.ThrowIfNull(message);
        _dispatcher.Step(message);
    }

    /// <summary>Appends an entry to the log, if this replica leads.</summary>
    /// <param name="kind">Must be <see cref="EntryKind.Normal"/>. A leader appends its no-op entry itself, and
    /// membership changes go through <see cref="ProposeMembership"/>.</param>
    /// <param name="payload">The entry's data. It is not copied, so the caller must not modify it afterwards.</param>
    public ProposeResult Propose(EntryKind kind, ReadOnlyMemory<byte> payload)
    {
        if (kind != EntryKind.Normal)
        {
            throw new ArgumentOutOfRangeException(nameof(kind), kind, "only Normal entries are proposed");
        }

        _state.Wake(suspects: false);
        if (_state.Leadership is not { } leadership)
        {
            return new ProposeResult.NotLeader(_state.Leader);
        }

        var held = leadership.UncommittedBytes;
        return leadership.Transfer is not null
            || (held > 0 && held + payload.Length > _state.Options.UncommittedBytesMax)
            ? ProposeResult.Busy.Instance
            : new ProposeResult.Accepted(leadership.Append(kind, payload));
    }

    /// <summary>
    /// Starts a change of the group's membership. Only one change runs at a time. It takes effect as soon as it is
    /// appended, but a new leader can undo it until it is committed.
    /// </summary>
    /// <param name="target">The final membership, which must not be joint: the leader passes through the joint
    /// configuration by itself. Every new voter must be a learner that has caught up.</param>
    public MembershipResult ProposeMembership(Membership target)
    {
        ArgumentNullException.ThrowIfNull(target);
        _state.Wake(suspects: false);
        return _state.Leadership is { } leadership
            ? leadership.MemberChanges.Propose(target)
            : new MembershipResult.NotLeader(_state.Leader);
    }

    /// <summary>
    /// Forces this replica to become the only member of its group, without a quorum. Its whole log then commits. Use it
    /// only to recover from a permanently lost majority.
    /// </summary>
    /// <remarks>This breaks Raft's guarantees: entries that only the other members have are lost, and those members
    /// must never take part again.</remarks>
    /// <param name="payload">The payload of a normal entry that is appended just before the new membership, in the same
    /// write.</param>
    /// <returns>False, without any change, if a snapshot is being installed.</returns>
    public bool TakeOver(ReadOnlyMemory<byte> payload)
    {
        if (_installing.Pending is not null)
        {
            return false;
        }

        ForcedTakeover.Apply(_state, payload);
        _election.Campaign(transfer: false);
        return true;
    }

    /// <summary>
    /// Starts a leadership transfer: the leader brings <paramref name="target"/> up to date and then tells it to
    /// campaign. The leader abandons the transfer after the longest election timeout.
    /// </summary>
    public TransferResult TransferLeadership(ReplicaId target)
    {
        _state.Wake(suspects: false);
        return _state.Leadership is { } leadership
            ? leadership.StartTransfer(target)
            : new TransferResult.NotLeader(_state.Leader);
    }

    /// <summary>
    /// Requests the index at which a read is linearizable (thesis §6.4). The result appears in a later
    /// <see cref="Ready"/>, after the leader has committed an entry of its term and a quorum has confirmed its
    /// leadership.
    /// </summary>
    public ReadIndexResult ReadIndex(ReadToken token)
    {
        _state.Wake(suspects: false);
        if (_state.Leadership is not { } leadership)
        {
            return new ReadIndexResult.NotLeader(_state.Leader);
        }

        return leadership.Reads.TryAdd(token) ? ReadIndexResult.Accepted.Instance : ReadIndexResult.Busy.Instance;
    }

    /// <summary>
    /// Works like <see cref="ReadIndex"/>, but also on followers and learners. They get the read index from the leader,
    /// so that the caller can serve the read from the local store. The read fails if the leader changes, or does not
    /// reply within the longest election timeout.
    /// </summary>
    /// <remarks>
    /// Builds that predate version 3 of the message format reject these requests, so call this only when the leader is
    /// known to support that version.
    /// </remarks>
    public ReadIndexResult ForwardReadIndex(ReadToken token)
    {
        if (_state.Leadership is not null || _state.Leader is null)
        {
            return ReadIndex(token);
        }

        _state.Wake(suspects: false);
        return _state.Forwarded.TryAdd(token) ? ReadIndexResult.Accepted.Instance : ReadIndexResult.Busy.Instance;
    }

    /// <summary>
    /// Returns the index at which the leader can serve a read under its lease, without contacting a quorum. After
    /// reading the value, the caller must check <see cref="HoldsLease"/>.
    /// </summary>
    /// <param name="now">The current time, from the same clock as the times passed to <see cref="Tick"/>.</param>
    public LeaseReadResult LeaseRead(MonotonicTime now)
    {
        _state.Wake(suspects: false);
        if (_state.Leadership is not { } leadership)
        {
            return new LeaseReadResult.NotLeader(_state.Leader);
        }

        return leadership.Lease.Holds(now) && _state.HasCommittedInTerm
            ? new LeaseReadResult.Held(_state.Cursor.Commit, _state.Term)
            : LeaseReadResult.NotHeld.Instance;
    }

    /// <summary>
    /// Whether the lease still holds. Call it after reading the value. If it returns false, the value may be stale and
    /// must not be returned to the client.
    /// </summary>
    /// <param name="term">The term from <see cref="LeaseReadResult.Held"/>.</param>
    public bool HoldsLease(Term term, MonotonicTime now) =>
        term == _state.Term && _state.Leadership is { } leadership && leadership.Lease.Holds(now);

    /// <summary>
    /// Reports that the write with this <see cref="Ready.Token"/>, and every earlier write, is durable.
    /// </summary>
    public void Persisted(PersistToken token)
    {
        _state.Disk.Complete(token);
        Invariant.Holds(_state.Disk.Persisted <= _state.Log.LastIndex, "what is durable lies within the log");
        _election.CountOwnVote();
        _state.Leadership?.AdvanceCommit();
    }

    /// <summary>Reports that the store has applied every entry up to <paramref name="index"/>.</summary>
    public void Applied(LogIndex index) => _state.Cursor.AppliedTo(index);

    /// <summary>
    /// Returns entries that have already been applied, for a caller that needs to know what they changed.
    /// </summary>
    /// <param name="payloadBytesMax">The limit on the total payload size. The first entry is returned even if it is
    /// larger.</param>
    /// <returns>The contiguous entries that follow <paramref name="after"/>, or null if the first of them has been
    /// compacted.</returns>
    public ImmutableArray<Entry>? AppliedAfter(LogIndex after, int payloadBytesMax)
    {
        var count = Math.Min(_state.Cursor.Applied.Value - after.Value, int.MaxValue);
        return after < _state.Log.Start.Index ? null
            : count <= 0 ? []
            : _state.Log.Batch(after.Next(), (int)count, payloadBytesMax, out _);
    }

    /// <summary>
    /// Discards the log up to <paramref name="index"/>, which the store must have applied durably. Followers that still
    /// need those entries get a snapshot instead. The next <see cref="Ready"/> contains the log's new start, for the
    /// caller to write.
    /// </summary>
    public void Compact(LogIndex index)
    {
        Invariant.Holds(index <= _state.Cursor.Applied, "only what is applied is compacted");
        if (index > _state.Log.Start.Index)
        {
            _state.CompactLog(index);
        }
    }

    /// <summary>
    /// Reports that the caller has created the snapshot that <see cref="Ready.SnapshotWanted"/> asked for.
    /// </summary>
    /// <param name="index">The index of the last entry in the snapshot. It must be applied, and should not be before
    /// the log's start.</param>
    /// <returns>False if this replica no longer leads or its log has been compacted beyond the snapshot. The caller may
    /// then delete the snapshot.</returns>
    public bool SnapshotMade(SnapshotId id, LogIndex index)
    {
        Invariant.Holds(index <= _state.Cursor.Applied, "a snapshot holds only what is applied");
        if (_state.Leadership is not { } leadership || _state.Log.TermAt(index) is not { } term)
        {
            return false;
        }

        leadership.Offer.Made(
            new SnapshotReference(_state.Self, id, new LogPosition(index, term), _state.Members.At(index)));
        return true;
    }

    /// <summary>Reports that <see cref="Ready.Snapshot"/> has durably replaced the store.</summary>
    public void SnapshotInstalled(SnapshotId id) => _installing.Installed(id);

    /// <summary>
    /// Reports that <see cref="Ready.Snapshot"/> was not installed, and that the store is unchanged. Call it also if
    /// the source is unreachable or has deleted the snapshot.
    /// </summary>
    public void SnapshotFailed(SnapshotId id) => _installing.Failed(id);

    /// <summary>
    /// Reports that another replica's node may have failed. A sleeping follower wakes if that replica is its leader, so
    /// that it can hold an election. A sleeping leader wakes if that replica is a member other than a read-only
    /// learner. A replica that is awake ignores the call, because its timeouts detect the failure.
    /// </summary>
    public void NodeSuspected(ReplicaId replica)
    {
        if (_state.Sleep.IsAsleep
            && (replica == _state.Leader || _state.Leadership?.Followers.Find(replica) is { IsReadOnly: false }))
        {
            _state.Wake(suspects: true);
        }
    }

    /// <summary>
    /// Returns the next batch of work, which the caller must carry out. The batch is empty if <see cref="HasReady"/> is
    /// false.
    /// </summary>
    public Ready TakeReady()
    {
        if (_state.Leadership is { } leadership)
        {
            Invariant.Holds(_state.Disk.HardStateDurable, "a leader's term and vote are durable");
            leadership.Sender.SendDueMessages();
            leadership.ConfirmRounds();
        }

        SendReadIndexRequest();
        SendLeaderProbe();
        var first = _state.Cursor.HandedOut.Next();
        _state.Cursor.HandOutTo(NextHandOut);
        return _state.Outbox.TakeReady(
            _state, _state.Log.Slice(first, _state.Cursor.HandedOut), _installing.TakeToInstall());
    }

    private void SendReadIndexRequest()
    {
        if (IsReadIndexRequestDue)
        {
            Invariant.Holds(
                _state.Leader is not null && _state.Leader != _state.Self, "reads are forwarded to a leader");
            _state.Forwarded.MarkSent();
            _state.Outbox.SendNow.Add(
                new RequestReadIndex(_state.Forwarded.Request) { From = _state.Self, To = _state.Leader.Value, Term = _state.Term });
        }
    }

    /// <summary>
    /// Asks whether the leader is alive, by sending it a pre-vote request whose reply is not counted. The request wakes
    /// a sleeping leader, which refuses it and sends a heartbeat.
    /// </summary>
    private void SendLeaderProbe()
    {
        if (IsLeaderProbeDue)
        {
            Invariant.Holds(
                _state.Leader is not null && _state.Leader != _state.Self,
                "only a replica that follows another leader probes it");
            _state.LeaderProbe.MarkSent();
            _state.Outbox.SendNow.Add(
                new RequestPreVote(_state.Log.Last) { From = _state.Self, To = _state.Leader.Value, Term = _state.Term });
        }
    }
}
