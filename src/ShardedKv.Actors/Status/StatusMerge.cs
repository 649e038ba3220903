using System.Collections.Immutable;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Metrics;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Status;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Status;

/// <summary>Makes one picture of the cluster from the reports of the nodes that answered.</summary>
internal static class StatusMerge
{
    private const int DeadMembersMax = 20;

    /// <param name="meta">Null while this node knows no state of the meta group.</param>
    /// <param name="known">All nodes by name with the address of their actor system and, where known, of their HTTP interface.</param>
    public static ClusterStatus Of(
        NodeName self,
        ClusterId? cluster,
        MetaState? meta,
        IReadOnlyCollection<(NodeName Node, string Address, string? HttpAddress)> known,
        IReadOnlyDictionary<NodeName, NodeReport> reports)
    {
        var nodes = known
            .OrderBy(n => n.Node.Value, StringComparer.Ordinal)
            .Select(n => new NodeRow(
                n.Node.Value,
                Shown(reports.TryGetValue(n.Node, out var report) ? report.HttpAddress : n.HttpAddress),
                Shown(n.Address),
                report is not null,
                n.Node == self)
            {
                IsReadOnly = meta?.Nodes.GetValueOrDefault(n.Node)?.IsReadOnly ?? report?.IsReadOnly ?? false,
                Zone = Shown(meta?.Nodes.GetValueOrDefault(n.Node)?.Zone),
                Replicas = meta?.Placements.Values.Sum(group => group.Hosted.Count(one => one.Node == n.Node)) ?? 0,
                IsDraining = meta?.Draining().Contains(n.Node) ?? false,
                IsBeingReplaced = meta is not null && IsBeingReplaced(meta, n.Node),
                IsStopping = report?.IsStopping ?? false,
                RefusesCopies = report?.RefusesCopies ?? false,
                IsDrained = meta is not null && IsDrained(meta, n.Node, report),
                IsReady = report?.IsReady,
                NotReadyReason = report?.NotReadyReason,
                IsDiskFull = report?.RefusesWrites ?? false,
                Fault = report?.Fault,
                Detour = report?.Detour,
                CertificateWarning = report?.CertificateWarning,
                BackupWarning = report?.BackupWarning,
                BackupNote = report?.BackupNote,
                History = report?.History,
                OtherHistory = report?.OtherHistory,
                JobFindings = report?.JobFindings,
                SecurityWarning = report?.SecurityWarning,
                Version = report?.Vitals?.Version,
                SupportedLevel = report is { FeatureLevel: > 0 } ? report.FeatureLevel : null,
                LevelWaitMs = report?.LevelWait is { LeftMs: > 0 and var left } ? left : null,
                HoldsLevel = report?.LevelWait is { LeftMs: null },
                UptimeMs = report?.Vitals?.UptimeMs,
                DiskFreeBytes = report?.Vitals?.DiskFreeBytes,
                DiskBytes = report?.Vitals?.DiskBytes,
                MemoryBytes = report?.Vitals?.MemoryBytes,
                Load = report?.Load is { } load ? LoadReport.RowOf([load]) : null,
            })
            .ToImmutableArray();
        if (meta is null)
        {
            return new ClusterStatus(cluster?.Value, 0, nodes, [], []);
        }

        // The link to a node that has left the cluster outlives it for some seconds.
        nodes = nodes.RemoveAll(
            node => node is { Reachable: false, Replicas: 0 } && !meta.Nodes.ContainsKey(new NodeName(node.Name)));
        var groups = meta.Placements.Values
            .OrderBy(p => p.Group.Value)
            .Select(p => Group(p, reports) with { IsLeaving = meta.Left.ContainsKey(p.Group) })
            .ToImmutableArray();
        nodes = WithLag(nodes, groups, reports);
        var status = new ClusterStatus(
            meta.Cluster.Value, meta.LastConfiguration().Number.Value, nodes, groups, Shards(meta, groups, reports))
        {
            FeatureLevel = meta.FeatureLevel,
            IsRestoring = meta.Origin.IsRestoring,
            PlannedNumber = meta.Planned?.Number.Value,
            PendingOperations = meta.Operations.Count(operation => operation.IsPending),
            Load = LoadReport.RowOf([.. Loads(reports)]),
            RedundancyWarning = groups.All(group => group.LeaderNode is not null)
                ? RedundancyOf(meta, self, reports)
                : null,
            Recovery = RecoveryOf(meta, reports),
            Balance = BalanceOf(meta, groups, reports),
            DeadMembers = meta.Verdicts.Latest.IsEmpty ? null : [.. meta.Verdicts.Latest.Reverse().Take(DeadMembersMax)
                .Select(verdict => new DeadMemberRow(verdict.Address, verdict.At, verdict.Reason))],
        };
        // A read-only node fetches nothing that an operation waits for.
        var voting = reports.Values.Where(report => !report.IsReadOnly).ToList();
        var copyRate = voting.Sum(report => report.ShardCopies?.PerSecond);
        var fetchRate = voting.Sum(report => report.Fetches?.PerSecond);
        return status with { Operations = OperationWaits.Of(meta, status, copyRate, fetchRate) };
    }

    /// <summary>A drained node that has started again with an empty data directory is a new node.</summary>
    private static bool IsDrained(MetaState meta, NodeName node, NodeReport? report) => !meta.Nodes.ContainsKey(node)
        && meta.Drained.Any(drained => drained.Name == node
            && (report?.Incarnation is not { } incarnation || drained.Incarnation.Value == incarnation));

    /// <summary>A node that an operator drains too will stay out, so it counts as drained by the operator.</summary>
    private static bool IsBeingReplaced(MetaState meta, NodeName node)
    {
        var drains = DrainRules.Pending(meta).Where(pending => pending.Drain.Nodes.Contains(node)).ToList();
        return drains.Count > 0 && drains.TrueForAll(pending => pending.Drain.Retirement is not null);
    }

    private static string? RedundancyOf(
        MetaState meta, NodeName self, IReadOnlyDictionary<NodeName, NodeReport> reports)
    {
        var stopping = reports.Keys.Where(node => reports[node].IsStopping).ToHashSet();
        var view = new ClusterView(default, [.. reports.Keys], [], [], null, null) { Stopping = stopping };
        var wanted = reports.Values.Min(report => (int?)report.ReplicasWanted) ?? 0;
        return Redundancy.Warning(meta, self, view, wanted, VotersOf);

        IReadOnlyCollection<ReplicaId>? VotersOf(GroupId group) =>
            MembersOf(meta.Placements[group], reports) is { IsSettled: true } members
                ? [.. members.Voters.Select(voter => new ReplicaId(voter))]
                : null;
    }

    /// <returns>Null unless a leader of the group's newest term has reported.</returns>
    private static MembersRow? MembersOf(Placement placement, IReadOnlyDictionary<NodeName, NodeReport> reports)
    {
        var rows = placement.Replicas.Select(placed => Find(reports, placed, placement.Group)).ToList();
        var term = rows.Max(row => row?.Term ?? 0);
        return rows.Find(row => row?.Members is not null && row.Term == term)?.Members;
    }

    private static ImmutableArray<NodeRow> WithLag(
        ImmutableArray<NodeRow> nodes,
        ImmutableArray<GroupRow> groups,
        IReadOnlyDictionary<NodeName, NodeReport> reports)
    {
        var lags = groups
            .SelectMany(group => group.Replicas, (group, replica) => (replica.Node, Lag: group.Commit - replica.Commit))
            .Concat(groups.Where(group => group.LeaderNode is not null).SelectMany(
                group => group.ReadOnlyReplicas.Concat(group.Standbys),
                (group, replica) => (replica.Node, Lag: (group.Commit - replica.Applied) ?? replica.Behind)))
            .Where(replica => replica.Lag is not null)
            .ToLookup(replica => replica.Node, replica => (long?)Math.Max(0, replica.Lag!.Value));
        var times = reports.Values.SelectMany(report => report.ReadOnlyLags ?? [])
            .ToLookup(lag => lag.Node, lag => (long?)lag.Milliseconds);
        return [.. nodes.Select(node =>
            node with { LagEntries = lags[node.Name].Max(), LagMs = times[node.Name].Max() })];
    }

    private static BalanceRow? BalanceOf(
        MetaState meta, ImmutableArray<GroupRow> groups, IReadOnlyDictionary<NodeName, NodeReport> reports)
    {
        var controller = groups.FirstOrDefault(group => group.Group == MetaState.MetaGroup.Value)?.LeaderNode;
        var reported = reports.Values.SelectMany(report => report.BalanceMoves ?? []).ToList();

        // The meta group remembers the moves of shards, but not their times, after the node that made them has stopped.
        // Several moves can have the same reason, so each reported move stands for only one stored one.
        var unmatched = reported.Select(move => move.Reason).ToList();
        var stored = meta.Operations.Reverse().Select(operation => (operation.Body as Move)?.Reason).OfType<string>()
            .Where(reason => !unmatched.Remove(reason))
            .Select(reason => new BalanceMoveRow { Reason = reason });
        var moves = reported.OrderByDescending(move => move.At).Concat(stored);
        return reports.Values.FirstOrDefault(report => report.Node == controller)?.BalanceState is { } state
            ? new BalanceRow { State = state, Moves = [.. moves.Take(ClusterWork.BalanceMovesMax)] }
            : null;
    }

    private static RecoveryRow? RecoveryOf(MetaState meta, IReadOnlyDictionary<NodeName, NodeReport> reports)
    {
        var lost = meta.VotingNodes.Values.Where(node => node.Incarnation == RecoveryRecord.NoDirectory);
        var tooSmall = meta.Placements.Values.Where(placement => !meta.Left.ContainsKey(placement.Group)
            && placement.Staying.Count()
                < Math.Min(meta.VotingNodes.Count, meta.Recovery?.Sizes.GetValueOrDefault(placement.Group) ?? 0));

        // A replica that is catching up passes through old halts, so only leaders count.
        var row = new RecoveryRow(
            reports.Values.SelectMany(report => report.Replicas).Any(one => one is { IsHalted: true, Role: "leader" }),
            [.. lost.Select(node => node.Name.Value)],
            [.. tooSmall.Select(placement => placement.Group.Value)]);
        return row is { IsUnfinished: false, LostNodes: [], ShortGroups: [] } ? null : row;
    }

    private static IEnumerable<LoadReport> Loads(IReadOnlyDictionary<NodeName, NodeReport> reports) =>
        reports.Values.SelectMany(report => report.Loads());

    private static string? Shown(string? text) => string.IsNullOrEmpty(text) ? null : text;

    private static GroupRow Group(Placement placement, IReadOnlyDictionary<NodeName, NodeReport> reports)
    {
        var rows = placement.Replicas.Select(p => (Placed: p, Report: Find(reports, p, placement.Group))).ToList();
        var term = rows.Max(r => r.Report?.Term ?? 0);
        var leader = rows.Select(r => r.Report).FirstOrDefault(r => r is not null && r.Term == term && r.Leader is not null)?.Leader;
        var leading = rows.FirstOrDefault(r => r.Placed.Node.Value == leader).Report;
        var newest = Newest(rows.Select(r => r.Report));
        var members = MembersOf(placement, reports);
        return new GroupRow(
            placement.Group.Value,
            leader,
            term,
            leading?.Commit ?? rows.Max(r => r.Report?.Commit ?? 0),
            leading?.Applied ?? rows.Max(r => r.Report?.Applied ?? 0),
            [.. rows.Select(r => Row(r.Placed, r.Report, members, FetchOf(r.Placed)))])
        {
            ReadOnlyReplicas = Learners(placement.ReadOnly.Except(placement.Standbys), "read-only"),
            Standbys = Learners(placement.Standbys, "standby"),
            Configuration = newest?.Configuration,
            Frozen = newest is null ? [] : [.. newest.Frozen.Distinct().Order()],
            RefusesWrites = placement.Group != MetaState.MetaGroup && LacksSpace(placement, members, reports),
        };

        TransferRow? FetchOf(ReplicaPlacement placed) =>
            reports.GetValueOrDefault(placed.Node)?.Fetches?.Find(placement.Group.Value, placed.Replica.Value);

        ImmutableArray<ReplicaRow> Learners(IEnumerable<ReplicaPlacement> replicas, string role) =>
        [
            .. replicas.Select(placed => Row(placed, Find(reports, placed, placement.Group), members, FetchOf(placed)))
                .Select(row => row.Role is "follower" or "learner" ? row with { Role = role } : row),
        ];
    }

    // As the leader judges it: a node that does not answer has no room to offer.
    private static bool LacksSpace(
        Placement placement, MembersRow? members, IReadOnlyDictionary<NodeName, NodeReport> reports)
    {
        var areFull = placement.Replicas
            .Where(placed => members is { IsSettled: true }
                ? members.Voters.Contains(placed.Replica.Value)
                : members?.Learners.Contains(placed.Replica.Value) != true)
            .Select(placed => reports.GetValueOrDefault(placed.Node)?.RefusesWrites)
            .ToList();
        return areFull.Contains(true) && areFull.Count(isFull => isFull == false) <= areFull.Count / 2;
    }

    // Without a term it has read nothing of its journal, and its zeros are no figures.
    private static ReplicaRow Row(
        ReplicaPlacement placed, ReplicaReportRow? report, MembersRow? members, TransferRow? fetch)
    {
        var role = report?.Role == "follower" && members?.Learners.Contains(placed.Replica.Value) == true ? "learner" : report?.Role;
        var row = report is { Term: > 0 }
            ? new ReplicaRow(placed.Replica.Value, placed.Node.Value, role, report.Term, report.Commit, report.Applied)
            : new ReplicaRow(placed.Replica.Value, placed.Node.Value, role, null, null, null);
        return row with
        {
            IsLeaving = placed.IsLeaving,
            IsNonVoter = members is { IsSettled: true } && !members.Voters.Contains(placed.Replica.Value),
            Behind = members?.Behind.FirstOrDefault(behind => behind.Replica == placed.Replica.Value)?.Entries,
            BytesToFetch = fetch?.TotalBytes - fetch?.Bytes,
            Progress = fetch is null ? null : Amount.Progress(fetch.Bytes, fetch.TotalBytes, fetch.PerSecond),
        };
    }

    private static ImmutableArray<ShardRow> Shards(
        MetaState meta, ImmutableArray<GroupRow> groups, IReadOnlyDictionary<NodeName, NodeReport> reports)
    {
        if (meta.Configurations.IsEmpty)
        {
            return [];
        }

        var rows = meta.Placements.Values.ToDictionary(p => p.Group, p => p.Replicas.Select(r => Find(reports, r, p.Group)).ToList());
        var leaders = groups.ToDictionary(group => new GroupId(group.Group), group => group.LeaderNode);

        // A group can still report its copy for a plan that was cancelled, whose number the next plan has too.
        var planned = meta.Planned?.Shards.Select(one => (one.Shard.Value, one.Group.Value)).ToHashSet() ?? [];
        var copies = rows.SelectMany(group => Copies(group.Key, group.Value))
            .Where(one => one.Copy.Number <= meta.Configurations[^1].Number.Value
                || planned.Contains((one.Shard, one.Copy.To)))
            .ToLookup(copy => copy.Shard, copy => copy.Copy);
        var sizes = rows
            .SelectMany(group => SizesOf(group.Value), (group, size) => (Group: group.Key, Size: size))
            .ToLookup(row => (row.Group, row.Size.Shard), row => row.Size);
        var loads = LoadReport.ShardsOf(Loads(reports));
        return [.. meta.Configurations[^1].Shards.Select(s => new ShardRow(
            s.Shard.Value,
            s.Range.First.ToString("x8"),
            s.Range.End.ToString("x8"),
            s.Group.Value,
            StateOf(s.Shard.Value, Newest(rows.GetValueOrDefault(s.Group) ?? []), leaders.GetValueOrDefault(s.Group)))
        {
            Bytes = sizes[(s.Group, s.Shard.Value)].FirstOrDefault()?.Bytes,
            Keys = sizes[(s.Group, s.Shard.Value)].FirstOrDefault()?.Keys,
            Copy = copies[s.Shard.Value].MaxBy(copy => copy.Number),
            Load = loads.GetValueOrDefault(s.Shard.Value),
        }).Select(WithProgress)];

        ShardRow WithProgress(ShardRow shard)
        {
            if (shard.Copy is not { } copy)
            {
                return shard;
            }

            var rate = reports.Values.Max(report => report.ShardCopies?.Find(copy.To, shard.Shard)?.PerSecond);
            var total = CopySizes.Total(shard);
            var progress = Amount.Progress(CopySizes.Done(shard), total ?? 0, rate);
            return shard with { Copy = copy with { TotalBytes = total, Progress = progress } };
        }
    }

    /// <summary>A group is judged by its replica that has applied the most, of those that have read their journal.</summary>
    private static ReplicaReportRow? Newest(IEnumerable<ReplicaReportRow?> rows) =>
        rows.OfType<ReplicaReportRow>().Where(row => row.Term > 0).MaxBy(row => (row.Configuration, row.Applied));

    /// <summary>Only a leader copies, and only it knows how far it is.</summary>
    private static IEnumerable<(int Shard, ShardCopyRow Copy)> Copies(GroupId to, IReadOnlyList<ReplicaReportRow?> rows)
    {
        var leader = rows.OfType<ReplicaReportRow>().Where(row => row.Role == "leader").MaxBy(row => row.Term);
        return (leader ?? Newest(rows)) is { } row
            ? row.Copies.Select(copy => (
                copy.Shard,
                new ShardCopyRow(copy.From, to.Value, copy.Number, copy.Number > row.Configuration, copy.Rows, copy.Bytes, copy.IsClose)))
            : [];
    }

    private static ImmutableArray<SizeRow> SizesOf(IEnumerable<ReplicaReportRow?> owners) => owners
        .OfType<ReplicaReportRow>().Where(row => row.Role == "leader").MaxBy(row => row.Term)?.Sizes ?? [];

    private static string StateOf(int shard, ReplicaReportRow? owner, string? leader) => owner is null ? "Unknown"
        : owner.Serving.Contains(shard) && leader is null ? "Leaderless"
        : owner.Serving.Contains(shard) ? "Serving"
        : owner.IsHalted ? "Unknown"
        : owner.Copies.Any(copy => copy.Shard == shard) ? "Staging"
        : "Absent";

    // By its number: a node that gets another replica of the group may have something of the last one yet.
    private static ReplicaReportRow? Find(IReadOnlyDictionary<NodeName, NodeReport> reports, ReplicaPlacement placed, GroupId group) =>
        reports.TryGetValue(placed.Node, out var report)
            ? report.Replicas.FirstOrDefault(r => r.Group == group.Value && r.Replica == placed.Replica.Value)
            : null;
}
