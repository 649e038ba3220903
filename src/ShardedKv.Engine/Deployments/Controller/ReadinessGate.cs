using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Deployments;

/// <summary>
/// Decides when a starting node first reports that it is ready, and which absent nodes a new node replaces.
/// </summary>
/// <remarks>
/// <para>A rollout stops the next host as soon as the new one is ready. So a new node is not ready until the cluster
/// can lose another node. A node that has been ready stays ready, because the cluster would otherwise drop out of its
/// load balancer just when it is weak.</para>
/// <para>The store cannot tell whether an absent node is restarting or has gone for good, but it can see a successor. A
/// node that joins while another is absent therefore asks the meta group to retire the absent node.</para>
/// <para><see cref="ClusterNode{TAsker}"/> owns the instance. It passes the nodes' reports to
/// <see cref="RecordReport"/>, and calls <see cref="Check"/> on each of its steps. The class does no I/O and is not
/// thread-safe.</para>
/// </remarks>
internal sealed class ReadinessGate(
    NodeRecord self,
    PlannerSettings settings,
    HostTraits host,
    Queue<ClusterEffect> effects,
    Retirements retirements,
    MetaConfirmations confirmations)
{
    /// <summary>How often the nodes are asked for their reports until this one is ready.</summary>
    private const int AskMilliseconds = 250;

    /// <summary>An older report is ignored.</summary>
    private const int ReportMilliseconds = 3_000;

    private readonly Dictionary<NodeName, (NodeFacts Facts, MonotonicTime At)> reports = [];
    private readonly NodeAbsences absences = new();
    private readonly ReadOnlyReadinessGate? readOnly = self.IsReadOnly ? new(self, host.IsNew, effects) : null;
    private string? shortfall = host.IsNew && !self.IsReadOnly ? "the cluster to admit this node" : null;
    private MonotonicTime? readyAt;
    private MonotonicTime? askedAt;
    private MonotonicTime now;
    private bool isConfirming;
    private long? confirmedVersion;

    /// <summary>True while a node that has restarted does not know whether its saved state is still current.</summary>
    public bool IsUnconfirmed { get; private set; } = host.IsRestarted;

    /// <summary>
    /// True while a temporary node that has restarted does not know whether the cluster has replaced its replicas in
    /// the meantime.
    /// </summary>
    public bool MayHaveBeenReplaced => IsUnconfirmed && host.IsTemporary;

    /// <summary>What the node's first readiness waits for. Null once it waits for nothing.</summary>
    public string? WaitingFor => MayHaveBeenReplaced
        ? "the meta group (g0) to confirm that this node's data is still current"
        : readOnly?.WaitingFor ?? shortfall;

    /// <summary>
    /// True if the node is new and not ready yet, or became ready so recently that a rollout may not have stopped its
    /// predecessor yet.
    /// </summary>
    private bool IsSuccessor => shortfall is not null
        || now.Milliseconds - readyAt?.Milliseconds < settings.ReplaceAfter?.TotalMilliseconds;

    public void RecordReport(NodeFacts report)
    {
        if (IsSuccessor)
        {
            reports[report.Node] = (report, now);
        }
    }

    /// <summary>Checks whether the node has become ready, and proposes to retire the nodes that it replaces.</summary>
    /// <param name="own">Builds this node's own report.</param>
    public void Check(MetaState? meta, ClusterView view, Func<NodeFacts> own)
    {
        now = view.Now;
        readOnly?.Check(meta, view, own);
        Confirm(meta);
        ForgetOldReports(view);
        if (shortfall is not null && view.Bootstrap?.Find(self.Name)?.Incarnation == self.Incarnation)
        {
            // A node that created the cluster replaces no other node.
            MarkReady();
        }

        if (!IsSuccessor || view.Stopping.Contains(self.Name))
        {
            reports.Clear();
        }
        else if (meta is { Configurations.IsEmpty: false } && !Registration.IsDue(meta, self))
        {
            CheckSuccession(meta, view, own);
        }
    }

    /// <summary>
    /// Asks for a linearizable read of the meta group's state, and clears <see cref="IsUnconfirmed"/> once the node has
    /// applied that version. The answer alone is not enough, because the node applies a state only after saving it.
    /// </summary>
    private void Confirm(MetaState? meta)
    {
        IsUnconfirmed &= !(meta?.Version >= confirmedVersion);
        if (IsUnconfirmed && !isConfirming && confirmedVersion is null)
        {
            isConfirming = true;
            confirmations.Ask(new MonotonicTime(long.MaxValue), answer =>
                (isConfirming, confirmedVersion) = (false, (answer as MetaConfirmation.Confirmed)?.State.Version));
        }
    }

    /// <summary>
    /// Polls the nodes' reports, proposes to retire the nodes that have left, and updates what readiness still waits
    /// for.
    /// </summary>
    private void CheckSuccession(MetaState meta, ClusterView view, Func<NodeFacts> own)
    {
        // The nodes that a recovery has given up stay, so that the operator sees what is missing.
        var others = meta.VotingNodes.Values
            .Where(node => node.Name != self.Name && node.Incarnation != RecoveryRecord.NoDirectory)
            .Select(node => node.Name).Except(meta.Draining()).ToList();
        absences.Look(now, others.Except(view.Reachable));

        var suspects = shortfall is not null
            ? others
            : others.FindAll(node => absences.GoneFor.GetValueOrDefault(node) >= host.RestartMax);
        if ((shortfall is null && suspects.Count == 0) || now.Milliseconds - askedAt?.Milliseconds < AskMilliseconds)
        {
            return;
        }

        askedAt = now;
        effects.Enqueue(new ClusterEffect.AskReports());
        var fresh = FreshReports(view);
        fresh.Add(own());
        if (fresh.Find(report => report.Replicas.Any(one => one.Leads && one.Group == MetaState.MetaGroup))
            is not { } controller)
        {
            shortfall = shortfall is null ? null : "a report from the leader of the meta group (g0)";
            return;
        }

        if (settings.ReplaceAfter is not null)
        {
            var left = suspects.Where(node => HasLeft(node, fresh, view) && !IsOnlyVoter(node, meta));
            retirements.Propose(left, Retirement.IsReplaced, meta, view);
        }

        if (shortfall is null)
        {
            return;
        }

        if (Redundancy.Shortfall(meta, fresh, controller.ReplicasWanted) is { } missing)
        {
            shortfall = $"the cluster to regain its redundancy: {missing}";
        }
        else if (Redundancy.MissingCopies(meta, fresh[^1], controller.ReplicasWanted) is [_, ..] groups)
        {
            shortfall = $"this node's copies of {Redundancy.Named(groups)} to catch up";
        }
        else if (suspects.FindAll(node => IsUnaccountedFor(node, fresh, meta)) is [_, ..] silent)
        {
            shortfall = $"{string.Join(", ", silent)} to answer, or to be taken out of the cluster";
        }
        else
        {
            readyAt = now;
            MarkReady();
        }
    }

    private void ForgetOldReports(ClusterView view)
    {
        foreach (var (node, (_, at)) in reports)
        {
            if (now.Milliseconds - at.Milliseconds > ReportMilliseconds || !view.Reachable.Contains(node))
            {
                reports.Remove(node);
            }
        }
    }

    private List<NodeFacts> FreshReports(ClusterView view)
    {
        // A node's hello is newer than its report, so the hello decides whether it is stopping.
        return
        [
            .. reports.Values.Select(report => view.Stopping.Contains(report.Facts.Node)
                ? report.Facts with { Disk = report.Facts.Disk with { IsStopping = true } }
                : report.Facts),
        ];
    }

    /// <summary>
    /// Returns whether the node is the meta group's only voter. Such a node is not retired: it may only be restarting,
    /// and must then be able to run without this one.
    /// </summary>
    private static bool IsOnlyVoter(NodeName node, MetaState meta) =>
        meta.Placements[MetaState.MetaGroup].Replicas.All(replica => replica.Node == node);

    /// <summary>
    /// Returns whether the node is stopping, or no reporting node hears it. This node's own links are not enough to
    /// judge by, because they may not be up yet.
    /// </summary>
    private static bool HasLeft(NodeName node, List<NodeFacts> reports, ClusterView view) =>
        view.Stopping.Contains(node)
        || !reports.Any(report => report.Node == node || report.PeerAddresses.Any(heard => heard.Key == node));

    /// <summary>
    /// Returns whether the node is silent or stopping, and not being drained yet. Even if it holds nothing now, the
    /// controller could still give it a replica, and one more loss would then stop that group.
    /// </summary>
    private bool IsUnaccountedFor(NodeName node, List<NodeFacts> fresh, MetaState meta) =>
        !fresh.Any(report => report.Node == node && !report.Disk.IsStopping)
        && settings.ReplaceAfter is not null && Retirements.DrainOf(node, Retirement.IsReplaced, meta) is not null;

    private void MarkReady()
    {
        shortfall = null;
        effects.Enqueue(new ClusterEffect.Arrived());
    }
}
