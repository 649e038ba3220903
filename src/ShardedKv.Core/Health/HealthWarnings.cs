using ShardedKv.Actors.Status;
using ShardedKv.Core.Requests;
using static System.FormattableString;
using static ShardedKv.Core.Health.HealthWords;

namespace ShardedKv.Core.Health;

/// <summary>The part of <see cref="HealthEvaluator"/> whose findings leave a cluster healthy.</summary>
internal static class HealthWarnings
{
    private const int DeadMembersMax = 3;

    /// <summary>A read-only node that keeps up lags by about one round trip, even at a great distance.</summary>
    private const long LagMsMax = 10_000;

    /// <summary>The status lists older verdicts too, but they say nothing about the cluster's health now.</summary>
    private static readonly TimeSpan DeadMemberAgeMax = TimeSpan.FromDays(1);

    public static IEnumerable<HealthFinding> Of(ClusterStatus status, NodeReadiness nodes, DateTimeOffset? now) =>
    [
        .. nodes.ReadOnly.SelectMany(node => OfReadOnly(status, node, nodes.Obstacle(node))),
        .. (status.LinkWarnings ?? []).Select(
            link => Finding("link-broken", Warning, link, "Check the network between them.")),
        .. status.Nodes.SelectMany(node => OfNode(node, nodes)),
        .. status.Nodes.Select(node => node.BackupWarning).OfType<string>().Take(1).Select(
            warning => Finding("backups-failing", Warning, warning, "Check the backups' target.")),
        .. status.Nodes.Where(node => node.SecurityWarning is not null).GroupBy(node => node.SecurityWarning).Select(
            exposed => Finding(
                "node-exposed", Warning, $"{Names(exposed)}: {exposed.Key}", "See the manual's page on security.")),
        .. status.Nodes.SelectMany(node => node.JobFindings ?? []).DistinctBy(job => job.Code).Select(
            job => Finding(job.Code, job.Severity == Note ? Note : Warning, job.Text, job.Remedy)),
        .. status.Nodes.Select(node => node.BackupNote).OfType<string>().Take(1).Select(
            note => Finding("backups-kept", Note, note, "Delete them once you are sure that you do not need them.")),
        .. status.Nodes.Select(node => node.OtherHistory).OfType<HealthFinding>().Take(1).Select(
            other => Finding(other.Code, Warning, other.Text, other.Remedy)),
        .. FewVoters(status, nodes),
        .. Versions(status),
        .. LevelStatus.Findings(status),
        .. DeadMembers(status, now),
    ];

    /// <summary>A second node looks like redundancy, so this says what it gives and what it does not.</summary>
    private static IEnumerable<HealthFinding> FewVoters(ClusterStatus status, NodeReadiness nodes)
    {
        if (nodes.Voters.Count != 2)
        {
            yield break;
        }

        var voters = nodes.Voters.Where(node => status.Groups.Any(
            group => group.Replicas.Any(replica => replica.Node == node.Name && !replica.IsLeaving))).ToList();
        if (voters is [var voter])
        {
            var other = nodes.Voters.First(node => node != voter);
            var copy = other.Replicas > 0 ? "keeps a copy that may lag" : "has no copy";
            yield return Finding(
                "one-voter", Warning,
                $"only {voter.Name} votes, so only its copy of a write is certain; {other.Name} {copy}",
                "Add a third node. The cluster stops " + (status.FeatureLevel >= FeatureLevels.Switchovers
                    && other.Replicas > 0
                    ? $"if {voter.Name} fails, so remove it only by an orderly stop."
                    : $"while {voter.Name} is down, so drain it before you remove it."));
        }
        else if (status.Groups.Any(group => group.Group > 0 && group.Replicas.Count(one => !one.IsLeaving) == 2)
            || status.Groups.Any(group => !group.Standbys.IsEmpty))
        {
            yield return Finding(
                "two-voters", Note, $"the cluster stops while either of {Names(voters)} is down",
                "Add a third node, or drain one of the two before you remove it.");
        }
    }

    private static IEnumerable<HealthFinding> DeadMembers(ClusterStatus status, DateTimeOffset? now) =>
        from dead in (status.DeadMembers ?? []).Take(DeadMembersMax)
        where now is null || now - dead.At < DeadMemberAgeMax
        select Finding(
            "member-declared-dead", Note,
            Invariant($"{dead.Address} was declared dead at {dead.At.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC, ")
                + $"because {dead.Reason}",
            "It needs a restart, unless it has had one since.");

    private static IEnumerable<HealthFinding> OfNode(NodeRow node, NodeReadiness nodes)
    {
        if (node is { Fault: { } fault, IsDrained: false } && nodes.IsReady(node))
        {
            yield return Finding("node-fault", Warning, $"{node.Name}: {fault}", "See its log.");
        }

        if (node.Detour is { } detour)
        {
            yield return Finding(
                "link-detour", Warning, $"{node.Name} {detour}", "Check that the nodes reach each other's link ports.");
        }

        if (node.RefusesCopies)
        {
            yield return Finding(
                "copy-refused", Warning, $"{node.Name}: a copy of a group did not fit on its disk",
                "See its log, and add disk space or another node.");
        }

        if (node.HandOverWarning is { } handOver)
        {
            yield return Finding(
                "hand-over-too-slow", Warning, $"{node.Name}: {handOver}",
                "Raise sharded-kv.node.hand-over-max well above the time needed, "
                    + "akka.coordinated-shutdown.phases.before-actor-system-terminate.timeout to 10 s more, "
                    + "and the platform's grace period (terminationGracePeriodSeconds) to another 5 s more.");
        }

        if (node.CertificateWarning is { } certificate)
        {
            yield return Finding(
                "certificate-expiring", Warning, $"{node.Name}: {certificate}", "See the manual's page on TLS.");
        }
    }

    /// <summary>The cluster does not depend on its read-only nodes, so their faults are only warnings.</summary>
    private static IEnumerable<HealthFinding> OfReadOnly(ClusterStatus status, NodeRow node, string? obstacle)
    {
        if (!node.Reachable)
        {
            yield return About(
                "read-only-unreachable", Outage.NotReachable(status),
                $"Start it, check the network, or run 'skv drain {node.Name}' if it will not come back.");
        }
        else if (obstacle is not null)
        {
            yield return About("read-only-not-ready", obstacle, "If this lasts, see its log.");
        }

        if (node.LagMs is >= LagMsMax and var lag)
        {
            yield return About(
                "read-only-behind", $"it is {Lag(node) ?? $"{Time(lag)} behind"}",
                node.Reachable ? "Check its network and its disk." : "It catches up when it is back.");
        }

        if (node.IsDiskFull)
        {
            yield return About("read-only-disk-full", "its disk is full", "Add disk space.");
        }

        var stopped = status.Groups
            .Where(group => group.ReadOnlyReplicas.Any(one => one.Node == node.Name && one.Role == "stopped"))
            .ToList();
        if (stopped.Count > 0)
        {
            yield return About("read-only-stopped", $"it has stopped following {Names(stopped)}", "See its log.");
        }

        HealthFinding About(string code, string text, string remedy) =>
            Finding(code, Warning, $"read-only node {node.Name}: {text}", remedy);
    }

    private static IEnumerable<HealthFinding> Versions(ClusterStatus status)
    {
        var versions = status.Nodes.Where(node => node is { Reachable: true, IsDrained: false })
            .GroupBy(node => node.Version ?? "an older version")
            .Select(nodes => $"{nodes.Key} on {Names(nodes)}")
            .ToList();
        if (versions.Count > 1)
        {
            yield return Finding(
                "versions-mixed", Note, $"the nodes run different versions: {string.Join("; ", versions)}",
                status.Nodes.Any(node => node.SupportedLevel < status.FeatureLevel && !node.IsDrained)
                    ? "Upgrade the older nodes. The feature level has risen, so a rollback is no longer possible."
                    : status.FeatureLevel < FeatureLevels.Oldest ? $"Do not go on, because {LevelStatus.BelowOldest}."
                    : "Finish the upgrade, or the rollback, on all nodes.");
        }
    }
}
