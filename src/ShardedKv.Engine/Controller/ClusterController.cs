using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Controller;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Balancing;
using ShardedKv.Engine.Deployments;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>
/// Directs the cluster while g0 is led on its node: keeps what nodes say of themselves and for how long each is away, and turns it into what <see cref="ControllerDirector"/> and
/// <see cref="LeaderSpread"/> decide by. Whatever has to outlast it stands in g0, so the next controller goes on where this one ends.
/// </summary>
/// <remarks>Rejected: a singleton of Akka.Cluster.Tools. It would be a second election beside g0's, which after a crash waits for the failure detector and the
/// split-brain resolver (20 s), while g0 has a new leader within a second. Nothing would be safer: epochs and conditions in g0 decide in both cases.</remarks>
/// <param name="settings">Its bootstrap record and holder are those of each leadership.</param>
/// <param name="spreadsLeaders">Leaders are handed over until nodes lead about equally many groups.</param>
internal sealed class ClusterController(NodeName self, DirectorSettings settings, bool spreadsLeaders)
{
    // Nodes that go, and leaders that gather on one, are to be noticed too while nothing is under way.
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(3);

    // Time for the hand-over before it to come about, and to be reported.
    private static readonly TimeSpan HandOverPause = TimeSpan.FromSeconds(2);

    private readonly GroupReports reports = new();
    private readonly IdlePace pace = new();
    private NodeAbsences absences = new();
    private DrainAdmission drains = new(null);
    private HashSet<NodeName> there = [];
    private HashSet<NodeName> stopping = [];
    private MonotonicTime steadySince;
    private MonotonicTime? lastStopAt;
    private Term? term;
    private long? recovery;
    private BalanceDirector? balance;
    private long? version;
    private bool hadEpoch;
    private bool hasNews;
    private MonotonicTime now;
    private MonotonicTime? askedAt;
    private MonotonicTime? handedOverAt;
    private (ConfigNumber Number, RequestId For, MonotonicTime Since, CopyWatch Copies)? plan;

    // One leadership, not one node: what a deposed leader still plans conflicts.
    private string Holder => $"{self}/{term}";

    /// <summary>What the balancer is doing, in a sentence.</summary>
    public string BalanceState => balance?.State ?? "Balancing is turned off (sharded-kv.balance.enabled).";

    /// <summary>Its node keeps them up to date even while the meta group is led elsewhere.</summary>
    public NodeDistances Distances { get; init; } = new();

    /// <summary>Something is under way that reports of the groups decide: they are asked for more often than the node's own tick.</summary>
    public static bool IsBusy(MetaState? meta) =>
        meta is not null && (meta.Planned is not null || !meta.Left.IsEmpty || meta.Operations.Any(operation => operation.IsPending)
            || meta.Placements.Values.Any(placement => placement.Replicas.Any(replica => replica.IsLeaving)
                || (placement.Standbys.Any() && placement.Replicas.Length + placement.Standbys.Count() > 2)));

    /// <inheritdoc cref="PreferredZone.Warning"/>
    public string? ZoneWarning(MetaState meta) => PreferredZone.Warning(meta, [.. reports.Of(Voting(meta, there))]);

    public void Heard(NodeFacts report)
    {
        reports.Add(report);
        hasNews = true;
    }

    /// <summary>Forgets the reports of nodes that have left. A node hears reports whenever it collects the status, so
    /// this is needed even where the meta group is not led.</summary>
    public void ForgetDeparted(MetaState meta, IEnumerable<NodeName> others) =>
        reports.Keep(node => node == self || meta.Nodes.ContainsKey(node) || others.Contains(node));

    /// <summary>As <see cref="GroupReports.IsElsewhere"/>; for where g0 is led.</summary>
    public bool IsElsewhere(NodeRecord node, IEnumerable<NodeName> others) => reports.IsElsewhere(node, others.Append(self));

    /// <summary>Whether a read-only node asks to become a voter only because its program may not know the setting.
    /// </summary>
    public bool MayIgnoreReadOnly(MetaState meta, NodeRecord node) =>
        !node.IsReadOnly && meta.IsReadOnly(node.Name)
        && reports.FeatureLevels(there).GetValueOrDefault(node.Name) < FeatureLevels.ReadOnlyNodes;

    /// <summary>Whether every node that counts has reported that its version supports this level.</summary>
    public bool IsSupported(MetaState meta, int level)
    {
        var facts = new ControllerFacts { GoneFor = absences.GoneFor, FeatureLevels = reports.FeatureLevels(there) };
        return ControllerDirector.CommonLevel(meta, settings, facts) >= level;
    }

    /// <summary>Time has passed, or g0's state has changed.</summary>
    /// <param name="leadership">The term in which g0 is led here.</param>
    /// <param name="others">That can be heard now.</param>
    /// <param name="aboutToStop">As <see cref="ClusterView.Stopping"/>.</param>
    /// <returns>True: all nodes are to be asked what they say of themselves. This one's own <see cref="NodeFacts"/> are wanted before <see cref="Next"/>.</returns>
    public bool Look(MonotonicTime at, Term leadership, MetaState? meta, IEnumerable<NodeName> others, IEnumerable<NodeName>? aboutToStop = null)
    {
        var before = there;
        now = at;
        there = [.. others, self];
        lastStopAt = stopping.IsSupersetOf(aboutToStop ?? []) ? lastStopAt : now;
        stopping = [.. aboutToStop ?? []];
        var isSteady = Voting(meta, there).SetEquals(Voting(meta, before)) && Voting(meta, stopping).Count == 0;
        steadySince = term == leadership && isSteady ? steadySince : now;

        // A recovery founds a new meta group, whose terms begin again.
        if (term != leadership || recovery != meta?.Recovery?.Number)
        {
            (term, recovery, hadEpoch, askedAt, plan) = (leadership, meta?.Recovery?.Number, false, null, null);
            absences = new NodeAbsences();
            drains = new DrainAdmission(meta);
            reports.Clear();
            balance = settings.Balance is { } rules ? new BalanceDirector(rules, spreadsLeaders) : null;
            pace.Changed(now);
        }

        if (meta is null)
        {
            return false;
        }

        // Each leadership counts from its own beginning: nobody here saw what was before.
        absences.Look(now, meta.Nodes.Keys.Where(node => !there.Contains(node)));
        drains.Look(meta, absences.GoneFor.Keys);
        reports.Keep(node => there.Contains(node) || (meta.Nodes.ContainsKey(node) && !meta.IsReadOnly(node)));
        reports.ForgetLevels(absences.GoneFor.Keys);
        var isVoterGone = Voting(meta, absences.GoneFor.Keys).Count > 0;
        if (version != meta.Version || IsBusy(meta) || isVoterGone || balance?.IsWatching == true)
        {
            version = meta.Version;
            pace.Changed(now);
        }
        // A leadership handed over is to be known before the next is judged, or that one goes for nothing.
        if (!IsBusy(meta) && !(Since(handedOverAt) <= HandOverPause) && Since(askedAt) is { } since && since < IdleInterval)
        {
            return false;
        }

        if (!pace.TakeTurn(now, meta.Placements.Count))
        {
            return false;
        }

        askedAt = now;
        return true;
    }

    /// <summary>After <see cref="Look"/>.</summary>
    /// <returns>Null: nothing.</returns>
    public ControllerStep? Next(MetaState? meta, BootstrapRecord bootstrap)
    {
        if (!hasNews && pace.IsIdle(now, meta?.Placements.Count ?? 0))
        {
            return null;
        }

        if (hasNews && meta is not null)
        {
            balance?.Hear(now, meta, reports.Of(there));
        }

        hasNews = false;
        var step = Decide(meta, bootstrap);
        if (step is not null)
        {
            pace.Changed(now);
        }

        return step;
    }

    /// <summary>What is known beside g0's state, as of the last <see cref="Look"/>.</summary>
    public ControllerFacts Facts(MetaState? meta) => new()
    {
        Close = reports.Close(there),
        CopiesFor = reports.CopiesFor(),
        EmptyAt = reports.EmptyAt(),
        ShardBytes = reports.ShardBytes(),
        PlanAge = FollowPlan(meta),
        HeadwayAt = plan?.Copies.HeadwayAt ?? default,
        ReceivedAt = plan?.Copies.ReceivedAt ?? ControllerFacts.None.ReceivedAt,
        HadEpoch = hadEpoch,
        Disks = reports.Disks(),
        Members = reports.Members(there),
        CaughtUp = reports.CaughtUp(there),
        GoneFor = absences.GoneFor,
        BackFor = absences.BackFor,
        Stopping = stopping,
        SteadyFor = Since(steadySince)!.Value,
        SinceLastStop = Since(lastStopAt) ?? TimeSpan.MaxValue,
        ImpossibleDrains = drains.Impossible,
        FeatureLevels = reports.FeatureLevels(there),
        AgreedLevels = reports.AgreedLevels(),
        Preference = spreadsLeaders
            ? new LeaderPreference(PreferredZone.Of(reports.Of(Voting(meta, there))), Distances)
            : null,
    };

    /// <summary>These nodes without the read-only ones.</summary>
    private static HashSet<NodeName> Voting(MetaState? meta, IEnumerable<NodeName> nodes) =>
        [.. nodes.Where(node => meta?.IsReadOnly(node) != true)];

    private ControllerStep? Decide(MetaState? meta, BootstrapRecord bootstrap)
    {
        hadEpoch |= meta?.EpochHolder == Holder;
        var (director, facts) = (settings with { Bootstrap = bootstrap, Holder = Holder }, Facts(meta));
        if (ControllerDirector.Next(meta, director, facts) is { } command)
        {
            return new ControllerStep.Propose(command);
        }

        if (meta is null || Since(handedOverAt) < HandOverPause)
        {
            return null;
        }

        var weights = balance?.Weigh(meta, director, facts);
        var step = Spread(meta, director, facts with { Overloads = balance?.Overloads(weights) })
            ?? balance?.Next(now, meta, director, facts, weights);
        handedOverAt = step is ControllerStep.HandOver ? now : handedOverAt;
        return step;
    }

    // A transfer holds up a group's writes for a moment, and its copies begin again where it is led then.
    private ControllerStep.HandOver? Spread(MetaState meta, DirectorSettings director, ControllerFacts facts) =>
        spreadsLeaders && meta is { FeatureLevel: >= FeatureLevels.Members, Planned: null }
        && LeaderSpread.Next(meta, director, facts) is { } move
        && meta.Placements[move.Group].Find(facts.Members[move.Group].Leader) is { } leads
            ? new ControllerStep.HandOver(move, leads.Node)
            : null;

    /// <returns>The age of the plan that stands.</returns>
    private TimeSpan FollowPlan(MetaState? meta)
    {
        if (meta?.Planned is not { } planned || meta.PlannedFor is not { } operation)
        {
            plan = null;
            return TimeSpan.Zero;
        }

        if (plan is not { } seen || seen.Number != planned.Number || seen.For != operation)
        {
            plan = seen = (planned.Number, operation, now, new CopyWatch());
        }

        var age = Since(seen.Since)!.Value;
        var copies = reports.Copies(there).Where(report => report.Copy.Number == planned.Number);
        seen.Copies.Look(age, copies, reports.ShardBytes());
        return age;
    }

    private TimeSpan? Since(MonotonicTime? moment) => moment is { } then ? TimeSpan.FromMilliseconds(now.Milliseconds - then.Milliseconds) : null;
}
