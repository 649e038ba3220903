using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Life;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Sessions;
using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using ShardedKv.Simulation.Clients;
using ShardedKv.Simulation.Disks;
using ShardedKv.Simulation.Reads;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Checks;

/// <summary>Brings what happens to the checks that it concerns. A check throws <see cref="PropertyViolation"/>.</summary>
internal sealed class Checks
{
    private readonly VirtualTime _time;
    private readonly DiskRegistry _disks;
    private readonly Dictionary<GroupId, CommittedLog> _committed = [];
    private readonly ElectionSafetyCheck _elections = new();
    private readonly PreVoteCheck _preVotes = new();
    private readonly TransferCheck _transfers = new();
    private readonly LogMatchingCheck _logs = new();
    private readonly DurabilityCheck _durability;
    private readonly ReferenceStore _reference;
    private readonly LogTimeCheck _logTimes;
    private readonly LeaseCheck _leases = new();
    private readonly SleepCheck _sleep;
    private readonly AtMostOnceCheck _once;
    private readonly CommittedReadCheck _reads;
    private readonly BoundedStalenessCheck _staleness;
    private readonly SessionMonotonicityCheck _sessions;
    private readonly MembershipCheck _memberships;

    public Checks(VirtualTime time, DiskRegistry disks, Configuration configuration, int fastestPerMille)
    {
        _logTimes = new LogTimeCheck(fastestPerMille);
        _reference = new ReferenceStore(fastestPerMille);
        _time = time;
        _disks = disks;
        _durability = new DurabilityCheck(disks);
        _sleep = new SleepCheck(disks);
        _once = new AtMostOnceCheck(_reference, configuration, fastestPerMille);
        _reads = new CommittedReadCheck(_reference, configuration);
        _staleness = new BoundedStalenessCheck(_reference, configuration);
        _sessions = new SessionMonotonicityCheck(configuration);
        _memberships = new MembershipCheck(disks);
        HandOffs = new HandOffCheck(disks);
        Meta = new MetaCheck(HandOffs);
        Scans = new ScanCheck(_reference, configuration, time);
        Cuts = new CutCheck(this, _reference, configuration.Shards.Length);
        Watches = new WatchCheck(_reference, configuration);
    }

    /// <summary>
    /// Whether requests are followed through the logs and reads through the replicas. Those checks know the requests
    /// of the single-feature clients only; the mixed workload has its own judge.
    /// </summary>
    public bool FollowsRequests { get; init; } = true;

    /// <summary>Whether the index rows of collections are compared with the values after every entry.</summary>
    public bool ChecksIndexRows { get; init; }

    /// <summary>False once a majority is lost: the checks assume that nothing committed ever is.</summary>
    public bool AreOn => Meta.IsOn;

    public HandOffCheck HandOffs { get; }

    /// <summary>Only used where the meta group is real.</summary>
    public MetaCheck Meta { get; }

    public required ReadOnlyCheck ReadOnly { get; init; }

    public ScanCheck Scans { get; }

    public CutCheck Cuts { get; }

    public WatchCheck Watches { get; }

    /// <summary>Entries that were committed.</summary>
    public long Committed => _committed.Values.Sum(log => log.Last.Value);

    public long Elections { get; private set; }

    /// <summary>Of members, counted by committed entries.</summary>
    public long Changes => _committed.Values.Sum(log => log.Entries.LongCount(committed => committed.Entry.Kind == EntryKind.Membership));

    public long DirectReads { get; set; }

    public long Installs { get; private set; }

    public CommittedLog Log(GroupId group) =>
        _committed.TryGetValue(group, out var log) ? log : _committed[group] = new();

    public void SwitchOff()
    {
        Meta.IsOn = false;
        _committed.Clear();
    }

    /// <summary>A node follows a state of the meta group. After the loss of a majority, no other call shows new states.
    /// </summary>
    public void Followed(NodeName node, MetaState state)
    {
        if (Meta.IsOfSecondCluster(state))
        {
            return;
        }

        Meta.Followed(node, state);
        if (!AreOn)
        {
            ReadOnly.Placed(state);
        }
    }

    public void Started(ReplicaDisk disk)
    {
        if (AreOn)
        {
            StateMachineSafetyCheck.Jumped(disk, Log(disk.Group));
        }
    }

    /// <summary>A snapshot is in the store's place.</summary>
    public void Jumped(ReplicaDisk disk)
    {
        if (!AreOn)
        {
            return;
        }

        Installs++;
        StateMachineSafetyCheck.Jumped(disk, Log(disk.Group));
    }

    public void Crashed(ReplicaDisk disk)
    {
        if (!AreOn)
        {
            return;
        }

        _logTimes.FellBack(disk);
        StateMachineSafetyCheck.Jumped(disk, Log(disk.Group));
    }

    public void Written(ReplicaDisk disk, ReplicaEvent replicaEvent)
    {
        ReadOnly.Written(disk, replicaEvent);
        if (!AreOn)
        {
            return;
        }

        PersistenceCheck.Written(disk, replicaEvent);
        LogStartCheck.Written(disk, replicaEvent, Log(disk.Group));
        _logs.Written(disk, replicaEvent);
        _memberships.Written(disk, replicaEvent);
    }

    public void Sent(ReplicaDisk disk, Message message)
    {
        ReadOnly.Sent(disk, message);
        if (!AreOn)
        {
            return;
        }

        PersistenceCheck.Sent(disk, message);
        _elections.Sent(disk, message);
        _preVotes.Sent(disk, message);
        _sleep.Sent(disk, message);
        _transfers.Sent(disk, message);
    }

    /// <summary>A message has arrived, and nothing is done with it yet.</summary>
    /// <param name="last">Of the receiver's log.</param>
    public void Received(ReplicaDisk disk, Message message, LogPosition last)
    {
        if (AreOn)
        {
            _preVotes.Received(disk, message, last);
        }
    }

    /// <summary>A leader that hands over tells the other to campaign.</summary>
    /// <param name="waits">It still waits for that.</param>
    public void Ordered(ReplicaDisk leader, TimeoutNow order, Func<bool> waits)
    {
        if (AreOn)
        {
            _transfers.Ordered(leader, order, waits);
        }
    }

    public void Campaigns(ReplicaDisk disk, Term term)
    {
        if (AreOn)
        {
            _preVotes.Campaigns(disk, term);
        }
    }

    public void Led(ReplicaDisk disk, Term term)
    {
        ReadOnly.Led(disk);
        if (!AreOn)
        {
            return;
        }

        Elections++;
        PersistenceCheck.Led(disk, term);
        _elections.Led(disk, term);
        _leases.Led(disk.Group, term, disk.Replica);
        LeaderCompletenessCheck.Led(disk, term, Log(disk.Group));
    }

    /// <summary>A replica that thinks that it leads has done something, or another was elected.</summary>
    public void Leads(ReplicaDisk disk, Term term, Func<bool> holdsLease)
    {
        if (AreOn)
        {
            _leases.Leads(disk.Group, term, disk.Replica, holdsLease);
        }
    }

    /// <summary>As <see cref="LogTimeCheck.Leapt"/>.</summary>
    public void ClockLeapt(long milliseconds)
    {
        _logTimes.Leapt(milliseconds);
        _reference.Leapt += TimeSpan.FromMilliseconds(milliseconds);
    }

    /// <summary>A region sends a write, for the first time or again.</summary>
    public void Asked(SessionStamp stamp) => _once.Asked(stamp, _time.Now);

    public void Slept(ReplicaDisk leader, Term term)
    {
        if (AreOn)
        {
            _sleep.Slept(leader, term, ReadOnly.OnlyLearns);
        }
    }

    /// <param name="machine">After the entry.</param>
    public void Applied(ReplicaDisk disk, Entry entry, ImmutableArray<ApplyResult> results, IGroupMachine machine)
    {
        if (!AreOn)
        {
            return;
        }

        PersistenceCheck.Applied(disk, entry.Position);
        _logTimes.Applied(disk, machine.LogTime, _time.Now);
        var log = Log(disk.Group);
        if (entry.Index > log.Last)
        {
            _durability.Committed(disk, entry.Position);
            LeaderCompletenessCheck.Committed(disk, entry.Position, _disks.Of(disk.Group));
            log.Add(new Committed(
                entry, LogMatchingCheck.ContentOf(entry), disk.Journal.Written.HardState.Term, disk.Store.Hash, results, _time.Now));
            if (FollowsRequests)
            {
                _once.Applied(entry, results, _time.Now);
            }

            if (ChecksIndexRows && machine is ShardGroupMachine)
            {
                IndexRowCheck.Run(disk);
            }

            foreach (var _ in results.Where(result => result.Reply is HandOffRefused { Reason: HandOffRefusal.HashDiffers }))
            {
                HandOffs.Differed(disk);
            }

            if (results.Any(result => result.Reply is ConfigurationApplied or HandOffDone))
            {
                var isAlone = !results.Any(result => result.Reply is KvReply);
                HandOffs.Applied(disk, (ShardGroupMachine)machine, isAlone);
            }

            if (machine is MetaGroupMachine { State: { } state })
            {
                Meta.Committed(state);
                ReadOnly.Placed(state);
            }
        }
        else
        {
            StateMachineSafetyCheck.Applied(disk, entry, results, log.At(entry.Index)!);
        }
    }

    public void Served(ReplicaDisk disk, ServedValue served, Func<TimeSpan, TimeSpan> trueMax)
    {
        if (FollowsRequests)
        {
            _reads.Served(disk, served, _time.Now);
            _staleness.Served(disk, served, _time.Now, trueMax);
        }
    }

    /// <summary>A client was answered, by way of a region or not.</summary>
    public void Returned(int client, KvRequest request, KvReply reply) => _sessions.Returned(client, request, reply);

    public void Acknowledged(GroupId group, LogIndex index)
    {
        if (AreOn)
        {
            _durability.Acknowledged(group, index);
        }
    }

    /// <summary>All members of all groups are up and at the same position, and no request is under way.</summary>
    public void Ended(IReadOnlyList<Call> calls, bool packetsRepeat, IEnumerable<ReplicaDisk> members)
    {
        foreach (var member in members)
        {
            _durability.Ended(member.Group, member);
            StateHashCheck.Ended(member);
            ExpiryRowCheck.Ended(member);
        }

        HonestAnswersCheck.Ended(calls, packetsRepeat, AppliedReply);
        new LinearizabilityCheck(_reference).Ended(calls, AppliedReply);
    }

    /// <returns>Null: no replica ever applied the write.</returns>
    private KvReply? AppliedReply(Call call) => call.Stamp is not { } stamp ? null
        : _once.ReplyOf(stamp) is BatchDone batch && call.Place is { } place ? batch.Replies[place]
        : _once.ReplyOf(stamp);
}
