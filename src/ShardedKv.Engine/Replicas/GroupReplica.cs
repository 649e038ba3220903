using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Life;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Transactions;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>One member of one group on one node, and all that it decides: who may write, what its clients are told, how its group follows the cluster's configurations, members and
/// moves of shards. Journal, log and votes are a matter of <see cref="ReplicaLife"/>.</summary>
/// <remarks>Pure. One caller, who tells the time before each input and carries out what <see cref="TryNextEffect"/> gives after it, in that order.</remarks>
/// <typeparam name="TOrigin">Whom a request or a question came from; comes back with the answer.</typeparam>
internal sealed class GroupReplica<TOrigin>
    where TOrigin : notnull
{
    private readonly GroupId group;
    private readonly ReplicaLife life;
    private readonly GroupReplicaOptions options;
    private readonly GroupNodes nodes;
    private readonly ClientRequests<TOrigin> requests;
    private readonly LockedWrites<TOrigin> locked;
    private readonly KeyClaims claims = new();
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
    private readonly Queue<LifeEffect> effects = [];
    private HandOffView? shards;
    private MetaState? cluster;
    private ReadPermit? permit;
    private MonotonicTime now;
    private MonotonicTime? tickedAt;
    private LifeEnd end = LifeEnd.Broken;

    /// <param name="shards">As in <see cref="Applied"/>.</param>
    public GroupReplica(GroupId group, ReplicaLife life, HandOffView? shards, GroupReplicaOptions options)
    {
        this.group = group;
        this.life = life;
        this.shards = shards;
        this.options = options;
        nodes = new GroupNodes(life);
        requests = new ClientRequests<TOrigin>(life, nodes);
        locked = new LockedWrites<TOrigin>(requests.Write, requests.Refuse);
        hold = new WriteHold<TOrigin>(life, requests, options);
        timeKeeping = new TimeKeeping(options.TickInterval);
        members = new MemberChanges(life, options.LagMax);
        heartbeats = options.HeartbeatInterval is { } interval ? new((long)interval.TotalMilliseconds) : null;
        handOffs = new GroupHandOffs<TOrigin>(life, options);
        recovery = new GroupRecovery(group, life, Propose);
        sleep = new SleepRules(options.SleepsFromGroups);
    }

    public ReplicaStatus Status => life.Status;

    /// <summary>The node's links, to which the replica fits its waits.</summary>
    public LinkMap Links
    {
        get => hold.Links;
        set => hold.Links = locked.Links = value;
    }

    /// <summary>The group's time by this replica's clock; null before the first tick.</summary>
    internal LogTime? LogTime => life.LogTime;

    /// <summary>As in <see cref="ReplicaLife"/>. Who leaves ticks out calls <see cref="Follow(LogTime?)"/> instead.</summary>
    public bool IsAsleep => life.IsAsleep;

    /// <summary>The group sleeps, and nothing here waits for a tick.</summary>
    public bool IsResting => life.IsAsleep && !sleep.NeedsTicks && Waiting == 0;

    /// <summary>As in <see cref="ReplicaLife"/>.</summary>
    public (TimeSpan Time, MonotonicTime At) JournalPace => life.JournalPace;

    /// <summary>As in <see cref="CatchUp"/>.</summary>
    public bool HasCaughtUp => catchUp.IsDone;

    /// <summary>How far the shards are that come to the group; nothing while another replica leads.</summary>
    public ImmutableArray<CopyProgress> Copies => handOffs.Progress;

    /// <summary>The version of the placement that is followed; 0: none is known.</summary>
    public long PlacementVersion => members.PlacementVersion;

    /// <inheritdoc cref="ReplicaLife.LogBytes"/>
    public long LogBytes => life.LogBytes;

    /// <summary>Reads and proposals without an outcome.</summary>
    public int Waiting => requests.Waiting + locked.Count + hold.Waiting;

    /// <summary>To be published before each effect is carried out, and after the last one.</summary>
    /// <returns>Null if all reads have to come to the replica.</returns>
    public ReadPermit? RenewPermit() => permit = life is { ReadStanding: { } standing, LogTime: { } time }
        && (standing.Leads is not null || !life.IsJoining)
            ? ReadPermit.Renew(permit, standing with { HasClaimedKeys = !claims.IsEmpty }, now, time) : null;

    /// <summary>Clients have read under a permit.</summary>
    public void PermitUsed() => handOffs.Used(now);

    /// <summary>Before every other input: a process may have stood still since the last one.</summary>
    public void TimeIs(MonotonicTime time)
    {
        if (tickedAt is not null && timeKeeping.StoodStill(now, time))
        {
            life.StoodStillUntil(time);
        }

        now = time;
        life.TimeIs(time);
        hold.TimeIs(time);
    }

    /// <param name="applied">The log time that the store's newest applied entry left.</param>
    /// <param name="firstExpiry">When the first key expires, as that entry left it; null: none does.</param>
    /// <returns>False if the tick comes too soon after the last, or <see cref="LateHeartbeats"/> skips it.</returns>
    /// <remarks>A process that was busy elsewhere finds several ticks at once. Counted, they would end an election timeout while the leader's messages still wait behind them.</remarks>
    public bool Tick(LogTime applied, LogTime? firstExpiry = null)
    {
        if (heartbeats?.SkipsTick(now) == true && life.Status is { Role: ReplicaRole.Follower, Leader: not null })
        {
            return false;
        }

        if (tickedAt is { } last && now.Milliseconds - last.Milliseconds < options.TickInterval.TotalMilliseconds / 2)
        {
            return false;
        }

        tickedAt = now;
        if (sleep.Tick(cluster, shards, nodes.Disks, isWaiting: firstExpiry is not null || !catchUp.IsDone) is { } maySleep)
        {
            life.AllowSleep(maySleep);
        }

        life.AvoidSplitVotes(Links.LongestRoundTrip > options.TickInterval);
        life.Tick(now, applied);
        if (firstExpiry is not null && life is { Leads: true, LogTime: { } time } && timeKeeping.IsDue(applied, time))
        {
            Propose(TimeKeeping.Command());
        }

        Follow(firstExpiry);
        return true;
    }

    /// <summary>Goes on with what the replica owes its group and the cluster: entries, configurations, members, shards. Part of each tick.</summary>
    /// <param name="firstExpiry">As in <see cref="Tick"/>.</param>
    public void Follow(LogTime? firstExpiry = null)
    {
        // Each look at the status makes one, and a node may have hundreds of idle groups.
        var status = life.Status;
        if (catchUp.Next(status.Leader is not null) is { } question)
        {
            requests.Read(question, now);
        }

        locked.Tick(now);
        claims.Tick(now);
        nodes.Look();
        FollowMembers(status);
        FollowShards(status);
        handOffs.Tick(now);
        Look(expired.Tick(status.Role == ReplicaRole.Leader, life.LogTime, firstExpiry));
        if (trimming.IsDue(shards is not null && nodes.Refusal is not null, cluster?.FeatureLevel ?? 0, now))
        {
            Propose(TrimChanges.Encode());
        }
    }

    /// <summary>The cluster is another.</summary>
    public void Follow(MetaState newest)
    {
        cluster = newest;
        sleep.ClusterIs(newest, shards);
        var placement = newest.Placements.GetValueOrDefault(group);
        nodes.Follow(placement);
        members.Follow(placement);
        var status = life.Status;
        FollowMembers(status);
        FollowShards(status);
    }

    /// <inheritdoc cref="ReplicaLife.LogRoomIs"/>
    public void LogRoomIs(long bytes) => life.LogRoomIs(bytes);

    /// <summary>Which node has which of the group's replicas.</summary>
    public void LocatedAt(ImmutableSortedDictionary<ReplicaId, NodeName> known) => nodes.LocatedAt(known);

    /// <summary>How the disks are of the nodes that can be heard, this one included.</summary>
    public void DisksAre(ImmutableDictionary<NodeName, DiskReport> reports)
    {
        nodes.DisksAre(reports);
        sleep.DisksAre(nodes.Disks);
    }

    /// <inheritdoc cref="ReplicaLife.BeginBatch"/>
    public void BeginBatch() => life.BeginBatch();

    public void EndBatch() => life.EndBatch();

    /// <summary>A client's write; answered exactly once, with the entry that it is in or by <see cref="AnswerRequests{TOrigin}"/>.</summary>
    public void Write(TOrigin origin, ReadOnlyMemory<byte> command)
    {
        handOffs.Used(now);
        locked.Write(origin, command, now);
    }

    /// <summary>An applied entry has answered a client's write with <see cref="KeyLocked"/>.</summary>
    public void FoundLocked(TOrigin origin) => locked.Refused(origin, now);

    /// <summary>Whose writes are in this entry of the log, which is not committed yet.</summary>
    public IEnumerable<TOrigin> WaitingFor(LogPosition entry) => requests.WaitingFor(entry);

    /// <summary>A client's read; answered exactly once, with the value by <see cref="ReadKeys{TOrigin}"/> or else by <see cref="AnswerRequests{TOrigin}"/>.</summary>
    public void Read(TOrigin origin, ReadOnlyMemory<byte> request)
    {
        handOffs.Used(now);
        if (requests.Decode(origin, request) is not { } read)
        {
            return;
        }

        if (read.Type.Has(RequestTraits.HoldsWrites))
        {
            hold.Ask(origin, (CutStep)read, now);
            return;
        }

        if (read.Turn is { } turn && life.Leads && !claims.Admit(read.Key, turn, Links, now))
        {
            requests.Refuse(origin, KeyLocked.Instance);
            return;
        }

        requests.Read(origin, read.WithTurn(null), now);
        if (read is ShardQuery { WasLocked: true } again)
        {
            locked.ReadAgain(origin, again, cluster?.Limits.Hashing ?? default, now);
        }
    }

    /// <summary>To be asked when values were read under a lease: the process may have stood still meanwhile, and another leader have changed them.</summary>
    /// <returns>False: they are not shown. The reads are asked for again, and a round confirms them.</returns>
    public bool MayShow(ReadKeys<TOrigin> values) => requests.MayShow(values, now);

    /// <inheritdoc cref="Replica.ReportSilenceInVotes"/>
    internal void ReportSilenceInVotes() => life.ReportSilenceInVotes();

    /// <summary>Ends in <see cref="StateConfirmed"/> or <see cref="StateNotConfirmed"/>.</summary>
    public void Read(StateRead read) => requests.Read(read, now);

    /// <summary>A command of the node itself, whose outcome shows in the state.</summary>
    public void Propose(ReadOnlyMemory<byte> command) => requests.Propose(command);

    /// <summary>The outcome shows in the group's <see cref="RecoveryMark"/>.</summary>
    public void Halt(HaltOrder order) => recovery.Halt(order, cluster);

    /// <inheritdoc cref="GroupRecovery.KnownCommit"/>
    public LogIndex KnownCommit => recovery.KnownCommit;

    /// <summary>What a read-only node needs to know about this replica.</summary>
    public CopyStanding Standing => new(life.DurableCommit, life.IsJoining, KnownCommit > life.Status.LastLog.Index);

    /// <summary>The entries that the store may lack, whether they are committed or not.</summary>
    public ImmutableArray<Entry> Unapplied => life.Unapplied;

    /// <inheritdoc cref="ReplicaLife.RestoreCommit"/>
    public void RestoreCommit(LogPosition committed) => life.RestoreCommit(committed);

    /// <summary>Starts an election now, without waiting for the timeout.</summary>
    public void Campaign() => life.Campaign();

    /// <summary>As in <see cref="ReplicaLife"/>.</summary>
    public void NodeSuspected(ReplicaId suspect) => life.NodeSuspected(suspect);

    /// <summary>From another replica of the group.</summary>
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

        recovery.Hear(message);
        life.Receive(message);
    }

    /// <summary>The oldest write that is out is durable.</summary>
    public void JournalWritten(PersistToken token) => life.JournalWritten(token);

    /// <summary>Journal or store take no more writes, or it is not known what they hold. Whoever waits is refused, and <see cref="ReplicaStops"/> follows.</summary>
    public void Failed(LifeEnd why, string reason)
    {
        end = why;
        hold.Close();
        locked.SubmitAll(now);
        life.JournalFailed(reason);
    }

    /// <summary>The store holds every entry up to <paramref name="index"/>.</summary>
    /// <param name="view">Of the newest applied entry; null: the group is the meta group.</param>
    public void Applied(LogIndex index, HandOffView? view)
    {
        life.AppliedUpTo(index);
        locked.Applied(index, now);
        shards = view;
        var status = life.Status;
        FollowShards(status);
        if (expired.Applied(index, now))
        {
            // There may be more.
            Look(expired.Next(status.Role == ReplicaRole.Leader, life.LogTime));
        }
    }

    /// <summary>As in <see cref="ReplicaLife"/>.</summary>
    public void StoreDurable(LogIndex index) => life.StoreDurable(index);

    /// <summary>Answers MakeSnapshot: the store was at <paramref name="position"/>.</summary>
    public void SnapshotMade(SnapshotId id, LogPosition position) => life.SnapshotMade(id, position);

    /// <summary>Answers MakeSnapshot, which comes again while one is wanted.</summary>
    public void SnapshotNotMade(SnapshotId id) => life.SnapshotNotMade(id);

    /// <summary>Answers FetchSnapshot: it is checked, and durable beside the store.</summary>
    public void SnapshotStaged(SnapshotId id) => life.SnapshotStaged(id);

    /// <summary>Answers FetchSnapshot or SwapStore: the store is as before, and nothing of the snapshot is kept.</summary>
    public void SnapshotFailed(SnapshotId id) => life.SnapshotFailed(id);

    /// <summary>Answers SwapStore: the store is the snapshot, durably.</summary>
    /// <param name="view">As in <see cref="Applied"/>.</param>
    public void StoreSwapped(SnapshotId id, HandOffView? view)
    {
        shards = view;
        life.StoreSwapped(id);
        FollowShards(life.Status);
    }

    /// <summary>What an applied entry says to the group's own command.</summary>
    public void HandOffApplied(ProposalTag tag, HandOffReply reply) => handOffs.Ended(tag, reply, now);

    /// <summary>Part of each tick: a leader has the transactions finished that nobody else does.</summary>
    /// <param name="first">As in ShardGroupMachine.FirstUnfinished.</param>
    public void FinishTransactions(LogTime? first)
    {
        sleep.HasUnfinished = first is not null;
        if (first is { } due && life.LogTime?.After(-TransactionSweep.DelayOn(Links)) is { } time && due <= time
            && life.Status.Role == ReplicaRole.Leader && unfinished.IsDue(due, now))
        {
            effects.Enqueue(new FindUnfinished(time));
        }
    }

    /// <summary>Ends a <see cref="FindExpired"/>.</summary>
    /// <param name="removal">As found; null also when the store could not be read.</param>
    public void ExpiredFound(byte[]? removal) => expired.Found(removal is null ? null : requests.Propose(removal));

    /// <summary>A message about a shard that moves between this group and another.</summary>
    public void Receive(TOrigin origin, GroupId by, HandOffMessage message) => handOffs.Receive(origin, by, message, now);

    /// <summary>An <see cref="AskNode"/> could not be carried out.</summary>
    public void HandOffNotSent(HandOffMessage question) => handOffs.NotSent(question, now);

    /// <summary>Ends a <see cref="ReadShard{TOrigin}"/>.</summary>
    /// <param name="answer">What was sent; of its rows only the last key is kept. Null: nothing was.</param>
    public void ShardRead(HandOffMessage? answer) => handOffs.Read(answer, now);

    /// <summary>Hands leadership over, if the replica leads and the other one is fit to lead. It goes on leading when that does not come about.</summary>
    /// <returns>False: nothing was done.</returns>
    public bool HandOver(ReplicaId to) => members.HandOver(to, nodes.Disks);

    /// <summary>As in <see cref="ReplicaLife"/>, for an operator who knows better than the placement.</summary>
    /// <returns>Names the answer.</returns>
    public TransferTag TransferLeadership(ReplicaId to) => members.Transfer(to);

    /// <summary>As in <see cref="ReplicaLife"/>, for an operator who knows better than the placement.</summary>
    /// <returns>Names the answer.</returns>
    public MembershipTag ChangeMembers(Membership target) => members.Change(target);

    public bool TryNextEffect([NotNullWhen(true)] out LifeEffect? effect)
    {
        hold.Look(now);
        while (requests.TryNextEffect(out effect) || handOffs.TryNextEffect(now, out effect) || effects.TryDequeue(out effect))
        {
            switch (effect)
            {
                case ProposeCommand propose:
                    handOffs.Proposed(requests.Propose(HandOffCommandCodec.Encode(propose.Command)), propose);
                    break;
                case ProposalLost lost:
                    handOffs.Ended(lost.Tag, null, now);
                    expired.Lost(lost.Tag);
                    break;
                case ApplyEntry<TOrigin> apply:
                    expired.Committed(apply.Tags, apply.Entry.Index, now);
                    locked.Committed(apply.Origins, apply.Entry.Index);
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
                    nodes.Look();
                    FollowShards(life.Status);
                    return true;
                default:
                    return true;
            }
        }

        return false;
    }

    private void Look(FindExpired? look)
    {
        if (look is not null)
        {
            effects.Enqueue(look);
        }
    }

    private void FollowMembers(ReplicaStatus status)
    {
        if (shards is null || GroupRecovery.MayFollow(shards.Recovery, cluster))
        {
            members.Reconcile(status, now);
        }
    }

    /// <summary>After everything that may have changed who leads, what is applied or what the cluster wants.</summary>
    private void FollowShards(ReplicaStatus status)
    {
        if (shards is null || cluster is null)
        {
            return;
        }

        if (!GroupRecovery.MayFollow(shards.Recovery, cluster))
        {
            recovery.ResumeWhenDue(shards.Recovery, cluster, status, now);
            handOffs.Look(null, cluster, now);
            return;
        }

        if (configurations.Next(status, shards.Configuration.Number, cluster, now) is { } command)
        {
            Propose(command);
        }

        handOffs.Look(status.Role == ReplicaRole.Leader ? shards : null, cluster, now);
    }
}
