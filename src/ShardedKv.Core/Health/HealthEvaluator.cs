using ShardedKv.Actors.Status;
using static ShardedKv.Core.Health.HealthWords;

namespace ShardedKv.Core.Health;

/// <summary>Turns a status into the one verdict on the cluster's health. The console, <c>skv health</c> and the .NET
/// health check only show its result, so a new kind of finding is added here and nowhere else.</summary>
/// <remarks>A node adds the result to its status. <c>skv</c> judges the status again with its own probes.</remarks>
internal static class HealthEvaluator
{
    /// <summary>The verdict if no node gives a status.</summary>
    public static ClusterHealth Silence => Evaluate(
        "no node answers",
        [Finding("no-answer", Unavailable, "no node answers", "Check the address, and that the nodes are running.")]);

    /// <param name="now">The time of day, without which no event counts as long past.</param>
    public static ClusterHealth Of(ClusterStatus status, HealthProbes? probes = null, DateTimeOffset? now = null)
    {
        probes ??= HealthProbes.None;
        var nodes = new NodeReadiness(status, probes);
        if (Outage.HasYielded(status))
        {
            return Evaluate(
                $"0 of {nodes.Voters.Count} nodes are ready",
                [.. Outage.Of(status), .. NotReady(nodes, node => node.OtherHistory is null)]);
        }

        var served = status.IsRestoring ? 0 : Serving.Count(status);
        return Evaluate(
            $"{served} of {status.Shards.Length} shards are served, {nodes.Summary}",
            [
                .. Outage.Of(status, probes.Running),
                .. Unserved(status, probes),
                .. Redundancy(status),
                .. FullDisks(status),
                .. NotReady(nodes, _ => true),
                .. HealthWarnings.Of(status, nodes, now),
            ]);
    }

    /// <summary>The groups that refuse writes, and the nodes whose disks are the cause.</summary>
    public static IEnumerable<HealthFinding> FullDisks(ClusterStatus status)
    {
        if (status.Groups.Where(group => group.RefusesWrites).ToList() is [_, ..] groups)
        {
            yield return Finding(
                "writes-refused", Degraded, $"writes are refused by {Names(groups)}",
                "Delete keys or add disk space. A disk with no room at all refuses deletes, too.");
        }

        var full = status.Nodes.Where(node => node is { IsDiskFull: true, IsDrained: false, IsReadOnly: false });
        if (full.ToList() is [_, ..] nodes)
        {
            yield return Finding(
                "disk-full", Degraded, $"the disk is full on {Names(nodes)}", "Delete keys or add disk space.");
        }
    }

    private static ClusterHealth Evaluate(string summary, List<HealthFinding> findings) => new()
    {
        Verdict = findings.Exists(finding => finding.Severity == Unavailable) ? Unavailable
            : findings.Exists(finding => finding.Severity == Degraded) ? Degraded
            : Healthy,
        Summary = summary,
        Findings = findings,
    };

    private static IEnumerable<HealthFinding> Unserved(ClusterStatus status, HealthProbes probes)
    {
        if (status.Shards.IsEmpty)
        {
            yield return Finding(
                "no-shards", Unavailable, probes.Waiting ?? "the node that answered does not know the shards yet",
                "If this lasts, see that node's log.");
        }

        if (status.IsRestoring)
        {
            yield return Finding(
                "restore-unfinished", Unavailable, "the cluster serves nothing until it has restored its backup",
                "If `skv restore` was interrupted, run it again, or give up with `skv restore --abandon`. With "
                + "restore-on-start, the nodes say how far the restore is, or why it fails.");
        }

        foreach (var move in Serving.Frozen(status))
        {
            yield return Finding(
                "shard-frozen", Unavailable, move, "Check that both groups have a leader and room on their disks.");
        }

        var leaderless = status.Groups.Where(group => group.LeaderNode is null).ToList();
        var stopped = status.Shards.Where(shard => leaderless.Exists(group => group.Group == shard.Group)).ToList();
        if (leaderless.Count > 0)
        {
            yield return Finding(
                "no-leader", stopped.Count > 0 ? Unavailable : Degraded, $"without a leader: {Names(leaderless)}",
                "An election takes a few seconds, and needs a majority of the group's nodes.");
        }

        var unknown = status.Shards.Where(shard => !shard.IsFrozen && !Serving.IsServed(status, shard)).Except(stopped);
        if (unknown.Select(shard => $"s{shard.Shard}").ToList() is [_, ..] silent)
        {
            yield return Finding(
                "shard-unknown", Unavailable, $"no replica reports that it serves {string.Join(", ", silent)}",
                "See the logs of their groups' nodes.");
        }
    }

    private static IEnumerable<HealthFinding> Redundancy(ClusterStatus status)
    {
        var shortGroups = status.Recovery?.ShortGroups.Select(group => $"g{group} has too few replicas") ?? [];
        if (Serving.Incomplete(status).Concat(shortGroups).ToList() is [_, ..] incomplete)
        {
            var node = status.Recovery is { LostNodes.IsEmpty: false } ? "other node" : "node";
            yield return Finding(
                "copies-missing", Degraded,
                $"do not wipe any {node} until the cluster is healthy: {string.Join(", ", incomplete)}",
                "The copies are made up once their nodes run and have disk space; see those nodes' logs if this lasts.");
        }

        if (status.RedundancyWarning is { } warning)
        {
            yield return Finding(
                "no-spare-node", Degraded, $"do not stop another node: {warning}",
                "Wait until the cluster is healthy.");
        }
    }

    private static IEnumerable<HealthFinding> NotReady(NodeReadiness nodes, Func<NodeRow, bool> isListed) =>
        from node in nodes.Voters.Where(isListed)
        let reason = nodes.Obstacle(node)
        where reason is not null
        select Finding("node-not-ready", Degraded, $"{node.Name}: {reason}", "If this lasts, see its log.");
}
