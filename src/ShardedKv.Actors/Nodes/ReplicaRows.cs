using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Actors.Status;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Nodes;

/// <summary>A node's replicas as status pages show them.</summary>
internal static class ReplicaRows
{
    public static ImmutableArray<ReplicaReportRow> Of(LocalReplicas<IActorRef> replicas) => [.. replicas.All.Select(Of).OfType<ReplicaReportRow>()];

    /// <returns>Null while it recovers for the first time. One that never recovered and is down has zeros for figures.</returns>
    private static ReplicaReportRow? Of(LocalReplica<IActorRef> replica) => replica.Report is { } report ? Of(replica, report)
        : replica.Actor is null ? new ReplicaReportRow(replica.Group.Value, replica.Replica.Value, "stopped", 0, null, 0, 0, 0, [])
        : null;

    private static ReplicaReportRow Of(LocalReplica<IActorRef> replica, ReplicaReport report) => new(
        replica.Group.Value,
        replica.Replica.Value,
        replica.Actor is null ? "stopped" : replica.Withdrawn is not null ? "fetching" : Word(report.Status.Role),
        report.Status.Term.Value,
        replica.Leader?.Value,
        report.Status.Commit.Value,
        report.Status.Applied.Value,
        report.HandOffs?.Configuration.Number.Value ?? 0,
        report.HandOffs is { } held ? [.. held.Serving.Select(shard => shard.Value)] : [])
    {
        Members = replica.Leads ? MembersRow.Of(report.Status, report.PlacementVersion) : null,
        Sizes = [.. report.Sizes.Select(size => new SizeRow(size.Key.Value, size.Value.Bytes, size.Value.Rows))],
        IsClear = report.HandOffs is { IsClear: true },
        Frozen = report.HandOffs is { } handOffs ? [.. handOffs.Frozen.Select(frozen => frozen.Shard.Value)] : [],
        Copies = report.HandOffs is { } coming ? [.. coming.Staging.Select(staged => Copy(staged, report.Copies))] : [],
    };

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
            progress?.IsClose ?? false);
    }

    private static string Word(ReplicaRole role) => role switch
    {
        ReplicaRole.Leader => "leader",
        ReplicaRole.Follower => "follower",
        ReplicaRole.Candidate or ReplicaRole.PreCandidate => "candidate",
        _ => throw new InvalidOperationException($"unknown role {role}"),
    };
}
