using ShardedKv.Core.HandOff;

namespace ShardedKv.Engine.Replicas;

/// <summary>How a <see cref="GroupReplica{TOrigin}"/> behaves.</summary>
internal sealed record GroupReplicaOptions
{
    public static readonly TimeSpan AutoWriteHoldMax = TimeSpan.FromMilliseconds(150);

    /// <summary>Time between two ticks.</summary>
    public required TimeSpan TickInterval { get; init; }

    /// <summary>Time between two heartbeats. Null: a follower does not wait longer after late ones.</summary>
    public TimeSpan? HeartbeatInterval { get; init; }

    /// <summary>Entries that a replica may lack and still count as caught up.</summary>
    public required int LagMax { get; init; }

    public required HandOffOptions HandOffs { get; init; }

    /// <summary>How long a leader holds writes back for a cut, at most.</summary>
    public TimeSpan WriteHoldMax { get; init; } = AutoWriteHoldMax;

    /// <summary>Whether <see cref="WriteHoldMax"/> grows with the round trips between the nodes.</summary>
    public bool FitsWriteHold { get; init; }

    /// <summary>After this long, a group that fetches a shard from this one and has not asked again is forgotten, and the log that it needed compacted.</summary>
    public TimeSpan CopyPatience { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The group sleeps only by <see cref="Engine.Replicas.SleepRules"/>, and in a cluster with at least so many groups. Null
    /// leaves it to Raft alone.</summary>
    public int? SleepsFromGroups { get; init; }
}
