using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Balancing;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Holds the controller's knowledge beside the meta group (g0). It keeps the nodes' reports, measures how
/// long each node has been unreachable, and passes those facts to <see cref="ControllerPlanner"/>,
/// <see cref="LeaderSpread"/> and the balancer, which choose the next step.</summary>
/// <remarks>
/// <para><see cref="ControllerCore"/> owns it, and calls it from one thread at a time. While the node leads g0,
/// each round is a call to <see cref="Observe"/>, then to <see cref="RecordReport"/> with the node's own report if
/// reports are due, and then to <see cref="Next"/>. Other nodes' reports arrive through <see cref="RecordReport"/> at
/// any time.</para>
/// <para>Reports and absences belong to one term of g0, and are discarded when the term changes. Everything that must
/// outlast a controller is stored in g0, so the next controller continues where this one stopped.</para>
/// <para>A singleton of Akka.Cluster.Tools was rejected. It would add a second election, which after a crash waits for
/// the failure detector and the split-brain resolver (20 s), while g0 has a new leader within a second. It would not be
/// safer, because g0's epochs and conditional commands decide in both designs.</para>
/// </remarks>
/// <param name="settings">The controller replaces the bootstrap record and the holder in these settings with its
/// own.</param>
/// <param name="spreadsLeaders">Whether to transfer leaderships until all nodes lead about equally many groups.</param>
internal sealed class ClusterController(NodeName self, PlannerSettings settings, bool spreadsLeaders)
{
    // An idle controller still collects reports at this interval, to notice lost nodes and unevenly spread leaders.
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(3);

    // After a leadership transfer, the next one waits this long, so that the first can finish and be reported.
    private static readonly TimeSpan HandOverPause = TimeSpan.FromSeconds(2);

    // A report that arrives sooner after an event may have been sent before it.
    private static readonly TimeSpan ReportDelayMax = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<NodeName, MonotonicTime> reportedAt = [];
    private readonly GroupReports reports = new();
    private readonly IdleThrottle throttle = new();
    private readonly SoleWriter writer = new();
    private NodeAbsences absences = new();
    private DrainAdmission drains = new(null);
    private HashSet<NodeName> reachable = [];
    private HashSet<NodeName> stopping = [];
    private HashSet<NodeName> leaving = [];
    private MonotonicTime lastLeaveAt;
    private MonotonicTime steadySince;
    private MonotonicTime? lastStopAt;
    private Term? term;
    private long? recovery;
    private BalancePlanner? balance;
    private long? version;
    private bool hadEpoch;
    private bool hasNewReports;
    private MonotonicTime now;
    private MonotonicTime? askedAt;
    private MonotonicTime? handedOverAt;
    private (ConfigNumber Number, RequestId For, MonotonicTime Since, CopyProgressTracker Copies)? plan;

    // The holder includes the term, so that g0 rejects what a deposed leader still proposes, even from the same node.
    private string Holder => $"{self}/{term}";

    /// <summary>What the balancer is doing, in a sentence.</summary>
    public string BalanceState =>
        (writer.Node is { } node ? $"The persistent actors on {node} make nearly all writes, so it leads. " : "")
        + (balance?.State ?? "Balancing is turned off (sharded-kv.balance.enabled).");

    /// <summary>The distances between nodes. The node updates them even while another node leads the meta
    /// group.</summary>
    public NodeDistances Distances { get; set; } = new();

    /// <summary>Whether a change is in progress whose next step depends on the groups' reports. Reports are then
    /// collected more often than the node ticks.</summary>
    public static bool IsBusy(MetaState? meta) =>
        meta is not null
        && (meta.IsBelowOldestLevel || meta.Planned is not null || !meta.Left.IsEmpty
            || meta.Operations.Any(operation => operation.IsPending)
            || meta.Placements.Values.Any(placement => placement.Replicas.Any(replica => replica.IsLeaving)
                || (placement.Standbys.Any() && placement.Replicas.Length + placement.Standbys.Count() > 2)));

    /// <inheritdoc cref="PreferredZone.Warning"/>
    public string? ZoneWarning(MetaState meta) => PreferredZone.Warning(meta, [.. reports.Of(Voting(meta, reachable))]);

    /// <summary>Records a node's report, which replaces its previous one.</summary>
    public void RecordReport(NodeFacts report)
    {
        reports.Add(report);
        reportedAt[report.Node] = now;
        hasNewReports = true;
    }

    /// <summary>Whether another process may be running under this node's name; see
    /// <see cref="GroupReports.IsNameInUseElsewhere"/>. Only the leader of g0 calls it.</summary>
    public bool IsNameInUseElsewhere(NodeRecord node, IEnumerable<NodeName> others) =>
        reports.IsNameInUseElsewhere(node, others.Append(self));

    /// <summary>Whether all nodes that count for the feature level have reported that they support this
    /// level.</summary>
    public bool IsSupported(MetaState meta, int level)
    {
        var facts =
            new ControllerFacts { GoneFor = absences.GoneFor, FeatureLevels = reports.FeatureLevels(reachable) };
        return ControllerPlanner.CommonLevel(meta, settings, facts) >= level;
    }

    /// <summary>Updates the time and the set of reachable nodes. Call it when time has passed or g0's state has
    /// changed.</summary>
    /// <param name="leadership">The term in which this node leads g0.</param>
    /// <param name="others">The other nodes that are reachable now.</param>
    /// <param name="aboutToStop">The nodes in <see cref="ClusterView.Stopping"/>.</param>
    /// <returns>True if the caller must ask all nodes for their reports, and must pass this node's own
    /// <see cref="NodeFacts"/> to <see cref="RecordReport"/> before it calls <see cref="Next"/>.</returns>
    public bool Observe(
        MonotonicTime at, Term leadership, MetaState? meta, IEnumerable<NodeName> others,
        IEnumerable<NodeName>? aboutToStop = null)
    {
        var before = reachable;
        now = at;
        reachable = [.. others, self];
        lastStopAt = stopping.IsSupersetOf(aboutToStop ?? []) ? lastStopAt : now;
        stopping = [.. aboutToStop ?? []];
        HashSet<NodeName> nowLeaving = [.. stopping, .. meta?.Draining() ?? []];
        lastLeaveAt = term == leadership && leaving.IsSupersetOf(nowLeaving) ? lastLeaveAt : now;
        leaving = nowLeaving;
        reportedAt.Keys.Except(reachable).ToList().ForEach(node => reportedAt.Remove(node));
        var isSteady = Voting(meta, reachable).SetEquals(Voting(meta, before)) && Voting(meta, stopping).Count == 0;
        steadySince = term == leadership && isSteady ? steadySince : now;

        // A recovery founds a new meta group, whose terms begin again.
        if (term != leadership || recovery != meta?.Recovery?.Number)
        {
            (term, recovery, hadEpoch, askedAt, plan) = (leadership, meta?.Recovery?.Number, false, null, null);
            absences = new NodeAbsences();
            drains = new DrainAdmission(meta);
            reports.Clear();
            balance = settings.Balance is { } rules ? new BalancePlanner(rules, spreadsLeaders) : null;
            throttle.Changed(now);
        }

        if (meta is null)
        {
            return false;
        }

        // Absences are counted from the start of this term, because this controller has not observed the time before.
        absences.Look(now, meta.Nodes.Keys.Where(node => !reachable.Contains(node)));
        drains.Check(meta, absences.GoneFor.Keys);
        reports.Keep(node => reachable.Contains(node) || (meta.Nodes.ContainsKey(node) && !meta.IsReadOnly(node)));
        reports.ForgetLevels(absences.GoneFor.Keys);
        var isVoterGone = Voting(meta, absences.GoneFor.Keys).Count > 0;
        if (version != meta.Version || IsBusy(meta) || isVoterGone || balance?.IsWatching == true)
        {
            version = meta.Version;
            throttle.Changed(now);
        }
        // Reports are not throttled just after a leadership transfer. A next transfer that was chosen from older
        // reports would be wasted.
        if (!IsBusy(meta) && !(Since(handedOverAt) <= HandOverPause) && !Unconfirmed().Any()
            && Since(askedAt) is { } since && since < IdleInterval)
        {
            return false;
        }

        if (!throttle.TryRun(now, meta.Placements.Count))
        {
            return false;
        }

        askedAt = now;
        return true;
    }

    /// <summary>Chooses the next step. Call it after <see cref="Observe"/>.</summary>
    /// <returns>Null if there is nothing to do now.</returns>
    public ControllerStep? Next(MetaState? meta, BootstrapRecord bootstrap)
    {
        if (!hasNewReports && throttle.IsIdle(now, meta?.Placements.Count ?? 0))
        {
            return null;
        }

        if (hasNewReports && meta is not null)
        {
            balance?.RecordReports(now, meta, reports.Of(reachable));
            writer.Observe(now, balance is not null && spreadsLeaders ? [.. reports.Of(reachable)] : []);
        }

        hasNewReports = false;
        var step = Decide(meta, bootstrap);
        if (step is not null)
        {
            throttle.Changed(now);
        }

        return step;
    }

    /// <summary>Collects what the controller knows besides g0's state, as of the last <see cref="Observe"/>.</summary>
    public ControllerFacts Facts(MetaState? meta) => new()
    {
        Close = reports.NearlyCompleteCopies(reachable),
        CopiesFor = reports.CopiesFor(),
        EmptyAt = reports.EmptyAt(),
        ShardBytes = reports.ShardBytes(),
        PlanAge = TrackPlan(meta),
        ProgressAt = plan?.Copies.ProgressAt ?? default,
        ReceivedAt = plan?.Copies.ReceivedAt ?? ControllerFacts.None.ReceivedAt,
        HadEpoch = hadEpoch,
        Disks = reports.Disks(),
        Members = reports.Members(reachable),
        CaughtUp = reports.CaughtUp(reachable),
        GoneFor = absences.GoneFor,
        BackFor = absences.BackFor,
        Stopping = stopping,
        Unconfirmed = Unconfirmed().ToHashSet(),
        SteadyFor = Since(steadySince)!.Value,
        SinceLastStop = Since(lastStopAt) ?? TimeSpan.MaxValue,
        ImpossibleDrains = drains.Impossible,
        FeatureLevels = reports.FeatureLevels(reachable),
        AgreedLevels = reports.AgreedLevels(),
        Preference = spreadsLeaders
            ? new LeaderPreference(PreferredZone.Of(reports.Of(Voting(meta, reachable))), Distances)
            {
                Writer = writer.Node,
            }
            : null,
    };

    /// <summary>Returns the given nodes without the read-only ones.</summary>
    private static HashSet<NodeName> Voting(MetaState? meta, IEnumerable<NodeName> nodes) =>
        [.. nodes.Where(node => meta?.IsReadOnly(node) != true)];

    /// <inheritdoc cref="ControllerFacts.Unconfirmed"/>
    private IEnumerable<NodeName> Unconfirmed() => leaving.Count == 0 ? [] : reachable.Where(node =>
        !reportedAt.TryGetValue(node, out var at)
        || at.Milliseconds - lastLeaveAt.Milliseconds < ReportDelayMax.TotalMilliseconds);

    private ControllerStep? Decide(MetaState? meta, BootstrapRecord bootstrap)
    {
        hadEpoch |= meta?.EpochHolder == Holder;
        var (director, facts) = (settings with { Bootstrap = bootstrap, Holder = Holder }, Facts(meta));
        if (ControllerPlanner.Next(meta, director, facts) is { } command)
        {
            return new ControllerStep.Propose(command);
        }

        if (meta is not { IsBelowOldestLevel: false } || Since(handedOverAt) < HandOverPause)
        {
            return null;
        }

        var weights = balance?.Weigh(meta, director, facts);
        var step = SpreadLeaders(meta, director, facts with { Overloads = balance?.Overloads(weights) })
            ?? balance?.Next(now, meta, director, facts, weights);
        handedOverAt = step is ControllerStep.HandOver ? now : handedOverAt;
        return step;
    }

    // No leader is moved while a configuration is planned. A transfer pauses the group's writes, and the new leader
    // would have to restart the group's shard copies.
    private ControllerStep.HandOver? SpreadLeaders(MetaState meta, PlannerSettings director, ControllerFacts facts) =>
        spreadsLeaders && meta.Planned is null
        && LeaderSpread.Next(meta, director, facts) is { } move
        && meta.Placements[move.Group].Find(facts.Members[move.Group].Leader) is { } leads
            ? new ControllerStep.HandOver(move, leads.Node)
            : null;

    /// <summary>Tracks the progress of the copies for the planned configuration.</summary>
    /// <returns>How long this controller has seen the current plan, or zero if there is none.</returns>
    private TimeSpan TrackPlan(MetaState? meta)
    {
        if (meta?.Planned is not { } planned || meta.PlannedFor is not { } operation)
        {
            plan = null;
            return TimeSpan.Zero;
        }

        if (plan is not { } seen || seen.Number != planned.Number || seen.For != operation)
        {
            plan = seen = (planned.Number, operation, now, new CopyProgressTracker());
        }

        var age = Since(seen.Since)!.Value;
        var copies = reports.Copies(reachable).Where(report => report.Copy.Number == planned.Number);
        seen.Copies.Update(age, copies, reports.ShardBytes());
        return age;
    }

    private TimeSpan? Since(MonotonicTime? moment) =>
        moment is { } then ? TimeSpan.FromMilliseconds(now.Milliseconds - then.Milliseconds) : null;
}
