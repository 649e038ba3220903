using System.Collections.Immutable;
using System.Text.Json;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Status;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Messages;

/// <summary>What one node says of itself; sent between node actors as JSON, because readers of other versions skip what they do not know.</summary>
internal sealed record NodeReport(string Node, string HttpAddress, string RemotingAddress, ImmutableArray<ReplicaReportRow> Replicas)
{
    /// <summary>Its disk is full: it takes no writes.</summary>
    public bool RefusesWrites { get; init; }

    /// <inheritdoc cref="Storage.Snapshots.DiskBudget.RefusesCopies"/>
    public bool RefusesCopies { get; init; }

    /// <summary>The node is about to stop, and is to lead nothing any more.</summary>
    public bool IsStopping { get; init; }

    /// <summary>As in <see cref="NodeRow"/>.</summary>
    public bool? IsReady { get; init; }

    /// <summary>As in <see cref="NodeRow"/>.</summary>
    public string? NotReadyReason { get; init; }

    /// <summary>That of its data directory; null in reports of programs that do not say so.</summary>
    public Guid? Incarnation { get; init; }

    /// <summary>The highest feature level that its program knows; 0 in reports of programs that do not say so.</summary>
    public int FeatureLevel { get; init; }

    /// <inheritdoc cref="NodeFacts.LevelWait"/>
    public LevelWaitReport? LevelWait { get; init; }

    /// <inheritdoc cref="NodeFacts.ReplicasWanted"/>
    public int ReplicasWanted { get; init; }

    /// <summary>The zone in which its settings want leaders; null in reports of programs that do not say so.</summary>
    public string? PreferredLeaderZone { get; init; }

    /// <summary>The other nodes that it speaks with. None in reports of programs that do not say so.</summary>
    public ImmutableArray<HeardRow> Heard
    {
        get => field.IsDefault ? [] : field;
        init;
    }

    /// <summary>What a write to its journal took of late, in milliseconds; 0 in reports of programs that do not measure it.</summary>
    public long JournalWriteMilliseconds { get; init; }

    /// <summary>As in <see cref="NodeRow"/>. Null in reports of programs that do not look.</summary>
    public string? Fault { get; init; }

    /// <summary>As in <see cref="NodeRow"/>.</summary>
    public string? Detour { get; init; }

    /// <summary>As in <see cref="NodeRow"/>.</summary>
    public string? CertificateWarning { get; init; }

    /// <summary>As in <see cref="NodeRow"/>.</summary>
    public string? BackupWarning { get; init; }

    /// <summary>As in <see cref="NodeRow"/>.</summary>
    public string? BackupNote { get; init; }

    /// <summary>As <see cref="NodeRow.History"/>.</summary>
    public string? History { get; init; }

    /// <summary>As <see cref="NodeRow.OtherHistory"/>.</summary>
    public HealthFinding? OtherHistory { get; init; }

    /// <summary>As <see cref="NodeRow.JobFindings"/>.</summary>
    public IReadOnlyList<HealthFinding>? JobFindings { get; init; }

    /// <summary>As <see cref="NodeRow.SecurityWarning"/>.</summary>
    public string? SecurityWarning { get; init; }

    /// <summary>Null in reports of programs that do not count.</summary>
    public LoadReport? Load { get; init; }

    /// <summary>Of the client nodes that report to this node; null if there is none.</summary>
    public LoadReport? ClientLoad { get; init; }

    /// <summary>Null in reports of programs that do not say so.</summary>
    public NodeVitals? Vitals { get; init; }

    /// <summary>As <see cref="BalanceRow.State"/>; null unless the node leads the meta group.</summary>
    public string? BalanceState { get; init; }

    /// <summary>The balancer's latest moves while this node led the meta group.</summary>
    public IReadOnlyList<BalanceMoveRow>? BalanceMoves { get; init; }

    /// <summary>What its settings say. The cluster may not have registered it.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Measured in the groups that it leads. Null in reports of programs that do not measure it.</summary>
    public IReadOnlyList<ReadOnlyLag>? ReadOnlyLags { get; init; }

    /// <summary>The snapshots that it fetches. Null if there are none, and in reports of earlier programs.</summary>
    public TransferReport? Fetches { get; init; }

    /// <summary>The same for the shards that the groups which it leads are copying.</summary>
    public TransferReport? ShardCopies { get; init; }

    /// <summary>Its <see cref="FetchSpeed"/>. Null if it has measured none.</summary>
    public double? FetchBytesPerSecond { get; init; }

    /// <summary>Null unless the node is temporary, and in reports of earlier programs.</summary>
    public HandOverReport? HandOver { get; init; }

    /// <summary>The load of the node and that of its clients.</summary>
    public IEnumerable<LoadReport> Loads() => new[] { Load, ClientLoad }.OfType<LoadReport>();

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this);

    /// <exception cref="JsonException">The bytes are no report.</exception>
    public static NodeReport Decode(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize<NodeReport>(bytes) ?? throw new JsonException("the report is null");
}

/// <param name="Address">Of its actor system, as it says itself.</param>
internal sealed record HeardRow(string Node, string Address);
