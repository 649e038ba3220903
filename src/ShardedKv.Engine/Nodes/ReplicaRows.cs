using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>Describes a node's replicas for status pages and for the controller.</summary>
internal static class ReplicaRows
{
    public static ImmutableArray<ReplicaReportRow> Of<TActor>(LocalReplicas<TActor> replicas)
        where TActor : class => [.. replicas.All.Select(Of).OfType<ReplicaReportRow>()];

    /// <summary>Extracts from a row the facts that the controller needs.</summary>
    public static ReplicaFacts FactsOf(ReplicaReportRow row)
    {
        var (group, leads) = (new GroupId(row.Group), row.Role == "leader");
        return new ReplicaFacts(group, new ReplicaId(row.Replica), new Term(row.Term), leads)
        {
            Members = leads && row.Members is { IsSettled: true } members ? members.Membership() : null,
            IsBehind = row.IsBehind || row.Role is "stopped" or "fetching",
            PlacementVersion = row.Members?.PlacementVersion ?? 0,
            EmptyAt = row.IsClear && row.Serving.IsEmpty ? new ConfigNumber(row.Configuration) : null,
            CopiesFor = new ConfigNumber(row.Copies.Select(copy => copy.Number).DefaultIfEmpty().Max()),
            NearlyCompleteCopies = leads ? [.. row.Copies.Where(copy => copy.IsClose).Select(PreCopyOf)] : [],
            Copies = leads
                ? [.. row.Copies.Select(copy => new CopyFacts(PreCopyOf(copy), copy.Bytes, copy.Headway ?? copy.Bytes))]
                : [],
            ShardBytes = leads
                ? [.. row.Sizes.Select(size => KeyValuePair.Create(new ShardId(size.Shard), size.Bytes))]
                : [],
        };

        PreCopy PreCopyOf(CopyRow copy) => new(new ShardId(copy.Shard), new ConfigNumber(copy.Number), group);
    }

    /// <returns>Null during the first recovery. A replica that never recovered and is down reports zeros.</returns>
    private static ReplicaReportRow? Of<TActor>(LocalReplica<TActor> replica)
        where TActor : class => replica switch
        {
            { Report: { } report } => Of(replica, report),
            { Actor: null } => new(replica.Group.Value, replica.Replica.Value, "stopped", 0, null, 0, 0, 0, []),
            _ => null,
        };

    private static ReplicaReportRow Of<TActor>(LocalReplica<TActor> replica, ReplicaReport report)
        where TActor : class
    {
        return new(
            replica.Group.Value,
            replica.Replica.Value,
            replica.Actor is null ? "stopped"
                : replica.WithdrawalReason is not null ? "fetching" : RoleName(report.Status.Role),
            report.Status.Term.Value,
            replica.Leader?.Value,
            report.Status.Commit.Value,
            report.Status.Applied.Value,
            report.HandOffs?.Configuration.Number.Value ?? 0,
            report.HandOffs is { } held ? [.. held.Serving.Select(shard => shard.Value)] : [])
        {
            Members = replica.Leads ? MembersRow.Of(report.Status, report.PlacementVersion) : null,
            Sizes = [.. report.Sizes.Select(size => new SizeRow(size.Key.Value, size.Value.Bytes, size.Value.Rows))],
            IsBehind = !report.IsCaughtUp,
            IsClear = report.HandOffs is { IsClear: true },
            IsHalted = report.HandOffs is { Recovery.IsHalted: true },
            Frozen = report.HandOffs is { } handOffs ? [.. handOffs.Frozen.Select(frozen => frozen.Shard.Value)] : [],
            Copies = report.HandOffs is { } coming
                ? [.. coming.Staging.Select(staged => Copy(staged, report.Copies))]
                : [],
        };
    }

    private static CopyRow Copy(StagingShard staged, ImmutableArray<CopyProgress> copies)
    {
        var progress = copies.FirstOrDefault(copy => copy.Shard == staged.Shard && copy.Number == staged.Number);
        return new CopyRow(
            staged.Shard.Value,
            staged.Number.Value,
            staged.From.Value,
            progress?.IsAnnounced ?? false,
            progress?.Rows ?? 0,
            progress?.Bytes ?? 0,
            progress?.IsClose ?? false)
        { Headway = progress?.Headway ?? 0 };
    }

    private static string RoleName(ReplicaRole role) => role switch
    {
        ReplicaRole.Leader => "leader",
        ReplicaRole.Follower => "follower",
        ReplicaRole.Candidate or ReplicaRole.PreCandidate => "candidate",
        _ => throw new InvalidOperationException($"unknown role {role}"),
    };
}
