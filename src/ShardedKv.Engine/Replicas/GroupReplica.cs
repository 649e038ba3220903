using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Transactions;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Engine.Replicas;

/// <summary>Makes all decisions for one replica of one group. It wraps <see cref="RaftDriver"/>, which drives Raft,
/// and adds the store's own logic: admitting and answering clients' requests, following the cluster's configurations
/// and placements, moving shards, and starting the sweeps for expired keys and unfinished transactions.</summary>
/// <remarks>
/// The class does no I/O, reads no clock and is not thread-safe. Its caller is <c>ReplicaActor</c>, which handles one
/// message at a time, or the simulator. For each input, the caller first calls <see cref="SetTime"/>, then the input's
/// method, and then performs the effects from <see cref="TryNextEffect"/> in order until there are none. It publishes
/// the result of <see cref="RenewPermit"/> before each effect and after the last one, so that readers on other threads
/// never act on older knowledge than the rest of the cluster.
/// <para>The inputs are ticks, clients' requests, messages from other replicas and groups, news about the cluster and
/// its disks, and the completions of earlier effects, such as <see cref="JournalWritten"/> and
/// <see cref="Applied"/>.</para>
/// <para>Every client request is answered exactly once. The class never touches the store: it knows the group's shards
/// only from the view that <see cref="Applied"/> and <see cref="StoreSwapped"/> pass in. Only the leader proposes
/// configurations, changes members and moves shards. After <see cref="Failed"/>, the instance emits
/// <see cref="ReplicaStops"/> and is never restarted.</para>
/// </remarks>
/// <typeparam name="TOrigin">Identifies the sender of a request. It is returned with the answer.</typeparam>
internal sealed class GroupReplica<TOrigin>
    where TOrigin : notnull
{
    private readonly GroupId group;
    private readonly RaftDriver driver;
    private readonly GroupReplicaOptions options;
    private readonly GroupNodes nodes;
    private readonly ClientRequests<TOrigin> requests;
    private readonly LockedWrites<TOrigin> locked;
    private readonly LockedReads<TOrigin> lockedReads;
    private readonly KeyClaims claims = new();
    private readonly ClientLatency<TOrigin> latency = new();
    private readonly WriteHold<TOrigin> hold;
    private readonly TimeKeeping timeKeeping;
    private readonly ConfigurationFollower configurations = new();
    private readonly MemberChanges members;
    private readonly LateHeartbeats? heartbeats;
    private readonly GroupHandOffs<TOrigin> handOffs;
    private readonly GroupRecovery recovery;
    private readonly SleepRules sleep;
    private readonly CatchUp catchUp = new();
    private readonly ExpirySweep expired = new();
    private readonly TransactionSweep unfinished = new();
    private readonly ChangeTrimming trimming = new();
    private readonly Queue<DriverEffect> effects = [];
    private HandOffView? shards;
    private MetaState? cluster;
    private long appliedVersion;
    private ReadPermit? permit;
    private MonotonicTime now;
    private MonotonicTime? tickedAt;
    private LogTime? nextExpiry;
    private StopCause end = StopCause.Broken;

    /// <param name="shards">The state of the group's shards in the store, or null for the meta group.</param>
    public GroupReplica(GroupId group, RaftDriver driver, HandOffView? shards, GroupReplicaOptions options)
    {
        this.group = group;
        this.driver = driver;
        this.shards = shards;
        this.options = options;
        nodes = new GroupNodes(driver);
        requests = new ClientRequests<TOrigin>(driver, nodes);
        var locks = new LoggedLocks<TOrigin>();
        locked = new LockedWrites<TOrigin>(locks, requests.Write, requests.Refuse);
        lockedReads = new LockedReads<TOrigin>(locks, (origin, read) => requests.Read(origin, read, now));
        hold = new WriteHold<TOrigin>(driver, requests, options);
        timeKeeping = new TimeKeeping(options.TickInterval);
        members = new MemberChanges(driver, options.LagMax);
        heartbeats = options.HeartbeatInterval is { } interval ? new((long)interval.TotalMilliseconds) : null;
        handOffs = new GroupHandOffs<TOrigin>(driver, options, latency.SlowdownAt);
        recovery = new GroupRecovery(group, driver, Propose);
        sleep = new SleepRules(options.SleepsFromGroups);
    }

    public ReplicaStatus Status => driver.Status;

    /// <summary>The node's measured links. The replica scales its timeouts to their round trips.</summary>
    public LinkMap Links
    {
        get => hold.Links;
        set => hold.Links = locked.Links = value;
    }

    /// <summary>The group's log time by this replica's clock. Null before the first tick.</summary>
    internal LogTime? LogTime => driver.LogTime;

    /// <summary>Whether the group is idle, so that ticks may be skipped; see <see cref="RaftDriver.IsAsleep"/>. The
    /// simulator calls <see cref="Update(LogTime?)"/> in place of a skipped tick.</summary>
    public bool IsAsleep => driver.IsAsleep;

    /// <summary>Whether the group is asleep, and no request or background work here needs a tick.</summary>
    public bool IsResting => driver.IsAsleep && !sleep.NeedsTicks && Waiting == 0;

    /// <summary>The recent latency of a write to the Raft log, and when it was last measured.</summary>
    public (TimeSpan Time, MonotonicTime At) JournalLatency => driver.LogLatency;

    /// <summary>Whether the replica has caught up with its group since it started; see <see cref="CatchUp"/>.</summary>
    public bool HasCaughtUp => catchUp.IsDone;

    /// <summary>The progress of the shards that are moving to this group. Empty unless this replica leads.</summary>
    public ImmutableArray<CopyProgress> Copies => handOffs.Progress;

    /// <summary>The version of the placement that the replica follows, or 0 if it knows none.</summary>
    public long PlacementVersion => members.PlacementVersion;

    /// <inheritdoc cref="RaftDriver.LogBytes"/>
    public long LogBytes => driver.LogBytes;

    /// <summary>The number of reads and writes that have no outcome yet.</summary>
    public int Waiting => requests.Waiting + locked.Count + lockedReads.Count + hold.Waiting;

    /// <summary>Whether anything besides Raft may be due within this time; see <see cref="QuietTicks"/>. A few plain
    /// reads and writes do not count, because messages bring them on.</summary>
    public bool NeedsEveryTick(TimeSpan time) => !catchUp.IsDone || driver.IsAsleep || !claims.IsEmpty
        || Waiting > requests.Waiting || heartbeats?.AreLate(now) == true
        || nextExpiry <= driver.LogTime?.After((long)time.TotalMilliseconds)
        || cluster is null || sleep.HasWork(cluster, shards, nodes.Disks);

    /// <summary>Returns the permit with which other threads may read the store directly. Publish it before each effect
    /// is performed, and after the last one.</summary>
    /// <returns>Null if all reads must go through the replica.</returns>
    public ReadPermit? RenewPermit() => permit = driver is { ReadAuthority: { } standing, LogTime: { } time }
        && (standing.LeaderMembership is not null || !driver.IsJoining)
            ? ReadPermit.Renew(permit, standing with { HasClaimedKeys = !claims.IsEmpty }, now, time) : null;

    /// <summary>Call when clients have read directly under a permit, so that shard copies know that the group is in
    /// use.</summary>
    public void PermitUsed() => latency.Used(now);

    /// <summary>Sets the current time. Call it before every other input, because the process may have been paused since
    /// the last one.</summary>
    public void SetTime(MonotonicTime time)
    {
        if (tickedAt is not null && timeKeeping.WasPaused(now, time))
        {
            driver.SkipPauseUntil(time);
        }

        now = time;
        driver.TimeIs(time);
        hold.Tick(time);
    }

    /// <summary>Advances Raft's timers and runs the periodic work. Call once per tick interval.</summary>
    /// <remarks>A tick within half an interval of the last one is ignored. A busy process finds several ticks queued at
    /// once, and counting them all could end an election timeout while the leader's messages still wait behind
    /// them.</remarks>
    /// <param name="applied">The log time of the store's newest applied entry.</param>
    /// <param name="firstExpiry">The log time at which the store's next key expires, or null if no key will.</param>
    /// <param name="count">More than one for the ticks of a pause; see <see cref="QuietTicks"/>.</param>
    /// <returns>False if the tick comes too soon after the last, or <see cref="LateHeartbeats"/> skips it.</returns>
    public bool Tick(LogTime applied, LogTime? firstExpiry = null, int count = 1)
    {
        if (heartbeats?.SkipsTick(now) == true && driver.Status is { Role: ReplicaRole.Follower, Leader: not null })
        {
            return false;
        }

        if (tickedAt is { } last && now.Milliseconds - last.Milliseconds < options.TickInterval.TotalMilliseconds / 2)
        {
            return false;
        }

        (tickedAt, nextExpiry) = (now, firstExpiry);
        if (sleep.Tick(cluster, shards, nodes.Disks, isWaiting: firstExpiry is not null || !catchUp.IsDone)
            is { } maySleep)
        {
            driver.AllowSleep(maySleep);
        }

        driver.AvoidSplitVotes(Links.LongestRoundTrip > options.TickInterval);
        for (; count > 0; count--)
        {
            driver.Tick(now, applied);
        }

        if (firstExpiry is not null && driver is { Leads: true, LogTime: { } time } && timeKeeping.IsDue(applied, time))
        {
            Propose(TimeKeeping.Command());
        }

        Update(firstExpiry);
        return true;
    }

    /// <summary>Runs the periodic work besides Raft's timers: the catch-up check, timeouts of waiting requests,
    /// membership changes, configurations, shard moves, expiry, and trimming of change history on full disks.
    /// <see cref="Tick"/> calls it.</summary>
    /// <param name="firstExpiry">The log time at which the store's next key expires, or null if no key will.</param>
    public void Update(LogTime? firstExpiry = null)
    {
        // Read the status once. Each read allocates one, and a node may have hundreds of idle groups.
        var status = driver.Status;
        if (catchUp.Next(status.Leader is not null) is { } question)
        {
            requests.Read(question, now);
        }

        locked.Tick(now);
        lockedReads.Release();
        claims.Tick(now);
        nodes.UpdateRefusal();
        ReconcileMembers(status);
        ReconcileShards(status);
        handOffs.Tick(now);
        EnqueueExpirySearch(expired.Tick(status.Role == ReplicaRole.Leader, driver.LogTime, firstExpiry));
        if (trimming.IsDue(shards is not null && cluster is not null && nodes.Refusal is not null, now))
        {
            Propose(TrimChanges.Encode());
        }
    }

    /// <summary>Call when the cluster's metadata changes. A leader then moves its group towards the new placement and
    /// configuration. It does not while the cluster's level is too low, because an earlier release may still take over
    /// again.</summary>
    public void Update(MetaState newest)
    {
        if (newest.IsBelowOldestLevel)
        {
            return;
        }

        cluster = newest;
        locked.HoldsAtOnce = newest.FeatureLevel >= FeatureLevels.Lookups;
        latency.AreShardsMoving = newest.Planned is not null;
        sleep.NoteClusterChange(newest, shards);
        var placement = newest.Placements.GetValueOrDefault(group);
        nodes.ApplyPlacement(placement);
        members.ApplyPlacement(placement);
        var status = driver.Status;
        ReconcileMembers(status);
        ReconcileShards(status);
    }

    /// <inheritdoc cref="RaftDriver.SetLogMemoryBudget"/>
    public void SetLogMemoryBudget(long bytes) => driver.SetLogMemoryBudget(bytes);

    /// <summary>Sets the node of each of the group's replicas.</summary>
    public void SetLocations(ImmutableSortedDictionary<ReplicaId, NodeName> known) => nodes.SetLocations(known);

    /// <summary>Sets the disk reports of all reachable nodes, including this one.</summary>
    public void SetDiskReports(ImmutableDictionary<NodeName, DiskReport> reports)
    {
        nodes.SetDiskReports(reports);
        sleep.NoteDiskChange(nodes.Disks);
    }

    /// <inheritdoc cref="ClientRequests{TOrigin}.RefuseWrites"/>
    public void RefuseWrites(bool isOn) => requests.RefuseWrites(isOn);

    /// <inheritdoc cref="RaftDriver.BeginBatch"/>
    public void BeginBatch() => driver.BeginBatch();

    public void EndBatch() => driver.EndBatch();

    /// <summary>Handles a client's write. It is answered exactly once, by the <see cref="ApplyEntry{TOrigin}"/> that
    /// contains it or by <see cref="AnswerRequests{TOrigin}"/>.</summary>
    public void Write(TOrigin origin, ReadOnlyMemory<byte> command)
    {
        latency.Write(origin, now);
        if (driver.Leads)
        {
            locked.Write(origin, command, now);
        }
        else
        {
            requests.Write(origin, command);
        }
    }

    /// <summary>Call when an applied entry has answered a client's write with <see cref="KeyLocked"/>.</summary>
    public void FoundLocked(TOrigin origin) => locked.Refused(origin, now);

    /// <summary>Returns the clients whose writes are in an uncommitted entry.</summary>
    public IEnumerable<TOrigin> WaitingFor(LogPosition entry) => requests.WaitingFor(entry);

    /// <summary>Handles a client's read. It is answered exactly once, by <see cref="ReadKeys{TOrigin}"/> or, if it is
    /// refused, by <see cref="AnswerRequests{TOrigin}"/>. A step of a backup's cut can be answered by <c>ServeCut</c>
    /// instead.</summary>
    public void Read(TOrigin origin, ReadOnlyMemory<byte> request)
    {
        latency.Used(now);
        if (requests.Decode(origin, request) is not { } read)
        {
            return;
        }

        if (read.Type.Has(RequestTraits.HoldsWrites))
        {
            hold.HandleStep(origin, (CutStep)read, now);
            return;
        }

        if (read.Turn is { } turn && driver.Leads && !claims.Admit(read.Key, turn, Links, now))
        {
            requests.Refuse(origin, KeyLocked.Instance);
            return;
        }

        var hashing = cluster?.Limits.Hashing ?? default;
        lockedReads.Read(origin, read.WithTurn(null), hashing);
        if (read is ShardQuery { WasLocked: true } again)
        {
            locked.ReadAgain(origin, again, hashing, now);
        }
    }

    /// <summary>Checks that the lease still holds after values were read under it. The process may have been paused
    /// meanwhile, and another leader may have changed them.</summary>
    /// <returns>False if the values must be discarded. The reads have then been resubmitted as linearizable reads,
    /// which a quorum confirms.</returns>
    public bool CheckLeaseOrRetry(ReadKeys<TOrigin> values) => requests.CheckLeaseOrRetry(values, now);

    /// <inheritdoc cref="Replica.ReportSilenceInVotes"/>
    internal void ReportSilenceInVotes() => driver.ReportSilenceInVotes();

    /// <summary>Requests a read of the replica's state. It is answered by <see cref="StateConfirmed"/> or
    /// <see cref="StateNotConfirmed"/>.</summary>
    public void Read(StateRead read) => requests.Read(read, now);

    /// <summary>Proposes a command for the node itself. There is no reply, so the caller must watch the state for its
    /// outcome.</summary>
    public void Propose(ReadOnlyMemory<byte> command) => requests.Propose(command);

    /// <summary>Handles an order to halt the group during a recovery from a lost majority. The outcome shows in the
    /// group's <see cref="RecoveryMark"/>.</summary>
    public void Halt(HaltOrder order) => recovery.Halt(order, cluster);

    /// <inheritdoc cref="GroupRecovery.KnownCommit"/>
    public LogIndex KnownCommit => recovery.KnownCommit;

    /// <summary>This replica's replication progress, which a read-only node needs to know.</summary>
    public ReadOnlyReplicaProgress ReadOnlyProgress =>
        new(driver.DurableCommit, driver.IsJoining, KnownCommit > driver.Status.LastLog.Index);

    /// <summary>The entries that the store may lack, whether they are committed or not.</summary>
    public ImmutableArray<Entry> Unapplied => driver.Unapplied;

    /// <inheritdoc cref="RaftDriver.RestoreCommit"/>
    public void RestoreCommit(LogPosition committed) => driver.RestoreCommit(committed);

    /// <summary>Starts an election now, without waiting for the timeout.</summary>
    public void Campaign() => driver.Campaign();

    /// <inheritdoc cref="RaftDriver.NodeSuspected"/>
    public void NodeSuspected(ReplicaId suspect) => driver.NodeSuspected(suspect);

    /// <summary>Handles a Raft message from another replica of the group.</summary>
    public void Receive(Message message)
    {
        if (message is AppendEntries)
        {
            heartbeats?.Heard(message.Term, now);
        }
        else if (message is Quiesce)
        {
            heartbeats?.Paused();
        }

        recovery.ObserveCommit(message);
        driver.Receive(message);
    }

    /// <summary>Call when the oldest journal write in flight is durable.</summary>
    public void JournalWritten(PersistToken token) => driver.JournalWritten(token);

    /// <summary>Stops the replica because the journal or the store accepts no more writes, or its content is no longer
    /// known. All pending requests are refused, and <see cref="ReplicaStops"/> follows.</summary>
    public void Failed(StopCause why, string reason)
    {
        end = why;
        hold.Close();
        locked.SubmitAll(now);
        lockedReads.Release(all: true);
        driver.JournalFailed(reason);
    }

    /// <summary>Call when the store has applied every entry up to <paramref name="index"/>.</summary>
    /// <param name="view">The state of the group's shards after the newest applied entry, or null for the meta
    /// group.</param>
    /// <param name="meta">In the meta group, the state after the newest applied entry.</param>
    public void Applied(LogIndex index, HandOffView? view, MetaState? meta = null)
    {
        appliedVersion = meta?.Version ?? 0;
        driver.AppliedUpTo(index);
        locked.Applied(index, now);
        lockedReads.Release();
        latency.Applied(index, now);
        shards = view;
        var status = driver.Status;
        ReconcileShards(status);
        if (expired.Applied(index, now))
        {
            // A removal of expired keys has been applied, and more keys may have expired.
            EnqueueExpirySearch(expired.Next(status.Role == ReplicaRole.Leader, driver.LogTime));
        }
    }

    /// <inheritdoc cref="RaftDriver.StoreDurable"/>
    public void StoreDurable(LogIndex index) => driver.StoreDurable(index);

    /// <inheritdoc cref="RaftDriver.SnapshotMade"/>
    public void SnapshotMade(SnapshotId id, LogPosition position) => driver.SnapshotMade(id, position);

    /// <inheritdoc cref="RaftDriver.SnapshotNotMade"/>
    public void SnapshotNotMade(SnapshotId id) => driver.SnapshotNotMade(id);

    /// <inheritdoc cref="RaftDriver.SnapshotStaged"/>
    public void SnapshotStaged(SnapshotId id) => driver.SnapshotStaged(id);

    /// <inheritdoc cref="RaftDriver.SnapshotFailed"/>
    public void SnapshotFailed(SnapshotId id) => driver.SnapshotFailed(id);

    /// <summary>Call when a <c>SwapStore</c> has succeeded: the snapshot has durably replaced the store.</summary>
    /// <param name="view">The state of the group's shards in the new store, or null for the meta group.</param>
    public void StoreSwapped(SnapshotId id, HandOffView? view)
    {
        shards = view;
        driver.StoreSwapped(id);
        ReconcileShards(driver.Status);
    }

    /// <summary>Call with the reply to one of the group's own hand-off commands, once it is applied.</summary>
    public void HandOffApplied(ProposalTag tag, HandOffReply reply) => handOffs.ProposalCompleted(tag, reply, now);

    /// <summary>Call on each tick. When it is due, a leader emits <see cref="FindUnfinished"/> to finish transactions
    /// that their coordinators have abandoned.</summary>
    /// <param name="first">The earliest log time at which a transaction needs attention
    /// (<c>ShardGroupMachine.FirstUnfinished</c>), or null if there is none.</param>
    public void FinishTransactions(LogTime? first)
    {
        sleep.HasUnfinished = first is not null;
        if (first is { } due && driver.LogTime?.After(-TransactionSweep.DelayOn(Links)) is { } time && due <= time
            && driver.Status.Role == ReplicaRole.Leader && unfinished.IsDue(due, now))
        {
            effects.Enqueue(new FindUnfinished(time));
        }
    }

    /// <summary>Call when a <see cref="FindExpired"/> has completed.</summary>
    /// <param name="removal">The command that removes the expired keys. Null if there are none, or if the store could
    /// not be read.</param>
    public void ExpiredFound(byte[]? removal) =>
        expired.SearchEnded(removal is null ? null : requests.Propose(removal));

    /// <summary>Handles a message from another group about a shard that is moving between the two.</summary>
    public void Receive(TOrigin origin, GroupId by, HandOffMessage message) =>
        handOffs.Receive(origin, by, message, now);

    /// <summary>Call when the request of an <see cref="AskNode"/> could not be sent.</summary>
    public void HandOffNotSent(HandOffMessage question) => handOffs.NotSent(question, now);

    /// <summary>Call when a <see cref="ReadShard{TOrigin}"/> has completed.</summary>
    /// <param name="answer">The answer that was sent, or null if none was. Of its rows, only the last key is
    /// kept.</param>
    public void ShardRead(HandOffMessage? answer) => handOffs.ShardReadCompleted(answer, now);

    /// <summary>Starts a leadership transfer if this replica leads and the target is fit to lead. If the transfer
    /// fails, this replica continues to lead.</summary>
    /// <returns>False if no transfer was attempted.</returns>
    public bool HandOver(ReplicaId to) => members.HandOver(to, nodes.Disks);

    /// <summary>Starts a leadership transfer without the checks of <see cref="HandOver"/>, for an operator who
    /// overrides the placement.</summary>
    /// <returns>The tag that the <see cref="AnswerTransfer"/> will carry.</returns>
    public TransferTag TransferLeadership(ReplicaId to) => members.Transfer(to);

    /// <summary>Proposes a membership change, for an operator who overrides the placement.</summary>
    /// <returns>The tag that the <see cref="AnswerMembership"/> will carry.</returns>
    public MembershipTag ChangeMembers(Membership target) => members.Change(target);

    /// <summary>Takes the next effect to perform. After each input, call it until it returns false. Effects that only
    /// concern this class, such as hand-off proposals and the catch-up read, are handled here and not
    /// returned.</summary>
    public bool TryNextEffect([NotNullWhen(true)] out DriverEffect? effect)
    {
        hold.StartPinIfCommitted(now);
        while (requests.TryNextEffect(out effect) || handOffs.TryNextEffect(now, out effect)
            || effects.TryDequeue(out effect))
        {
            switch (effect)
            {
                case ProposeCommand propose:
                    handOffs.Proposed(requests.Propose(HandOffCommandCodec.Encode(propose.Command)), propose);
                    break;
                case ProposalLost lost:
                    handOffs.ProposalCompleted(lost.Tag, null, now);
                    expired.ProposalFailed(lost.Tag);
                    break;
                case ApplyEntry<TOrigin> apply:
                    expired.Committed(apply.Tags, apply.Entry.Index, now);
                    locked.Committed(apply.Origins, apply.Entry.Index);
                    latency.Committed(apply.Origins, apply.Entry.Index);
                    return true;
                case AnswerRequests<TOrigin> refusal:
                    latency.Refused(refusal.Origins);
                    return true;
                case StateConfirmed { Read: CatchUp.Question }:
                    catchUp.Confirmed();
                    break;
                case StateNotConfirmed { Read: CatchUp.Question }:
                    catchUp.Refused();
                    break;
                case StateConfirmed { Read: CutRead<TOrigin> cut }:
                    effect = new ServeCut<TOrigin>(cut.Origin, cut.Step);
                    return true;
                case StateNotConfirmed { Read: CutRead<TOrigin> cut } refused:
                    requests.Refuse(cut.Origin, Refusals.Reply(refused.Kind, nodes.NodeOf(refused.LeaderHint)));
                    break;
                case Stop stop:
                    effect = new ReplicaStops(end, stop.Reason);
                    return true;
                case AnswerMembership answer:
                    members.Answered(answer);
                    return true;
                case LeadershipChanged:
                    nodes.UpdateRefusal();
                    ReconcileShards(driver.Status);
                    return true;
                default:
                    return true;
            }
        }

        return false;
    }

    private void EnqueueExpirySearch(FindExpired? look)
    {
        if (look is not null)
        {
            effects.Enqueue(look);
        }
    }

    private void ReconcileMembers(ReplicaStatus status)
    {
        // After a restart, the meta group's leader passes through old states again. Their placements would bring back
        // replicas that its own log has dropped, and whose files are being deleted.
        var isReplaying = group == MetaState.MetaGroup
            && (status.Applied < status.MembershipIndex || cluster?.Version < appliedVersion);
        if (!isReplaying && (shards is null || GroupRecovery.MayApply(shards.Recovery, cluster)))
        {
            members.Reconcile(status, now);
        }
    }

    /// <summary>Proposes the next configuration and drives shard moves, unless a recovery has halted the group. It runs
    /// after every input that may change the leader, the applied state or the cluster's metadata.</summary>
    private void ReconcileShards(ReplicaStatus status)
    {
        if (shards is null || cluster is null)
        {
            return;
        }

        if (!GroupRecovery.MayApply(shards.Recovery, cluster))
        {
            recovery.ResumeWhenDue(shards.Recovery, cluster, status, now);
            handOffs.Reconcile(null, cluster, now);
            return;
        }

        if (configurations.Next(status, shards.Configuration.Number, cluster, now) is { } command)
        {
            Propose(command);
        }

        handOffs.Reconcile(status.Role == ReplicaRole.Leader ? shards : null, cluster, now);
    }
}
