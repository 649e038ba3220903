using ShardedKv.Engine.HandOff;

namespace ShardedKv.Engine.Replicas;

/// <summary>Holds the settings of a <see cref="GroupReplica{TOrigin}"/>.</summary>
internal sealed record GroupReplicaOptions
{
    public static readonly TimeSpan AutoWriteHoldMax = TimeSpan.FromMilliseconds(150);

    /// <summary>Time between two ticks.</summary>
    public required TimeSpan TickInterval { get; init; }

    /// <summary>The time between two heartbeats. If null, late heartbeats do not extend a follower's election
    /// timeout.</summary>
    public TimeSpan? HeartbeatInterval { get; init; }

    /// <summary>The number of entries that a replica may lack and still count as caught up.</summary>
    public required int LagMax { get; init; }

    public required HandOffOptions HandOffs { get; init; }

    /// <summary>The longest time for which a leader holds writes back for a backup's cut.</summary>
    public TimeSpan WriteHoldMax { get; init; } = AutoWriteHoldMax;

    /// <summary>Whether <see cref="WriteHoldMax"/> grows with the round trips between the nodes.</summary>
    public bool FitsWriteHold { get; init; }

    /// <summary>If a group that is fetching a shard from this one sends no request for this long, its copy is
    /// forgotten, and the log that was kept for it can be compacted.</summary>
    public TimeSpan CopyIdleTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The number of groups that the cluster must have before <see cref="Engine.Replicas.SleepRules"/> lets
    /// this one sleep. If null, those rules do not apply, and Raft alone decides.</summary>
    public int? SleepsFromGroups { get; init; }
}
