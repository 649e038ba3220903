using ShardedKv.Raft.Leases;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Raft;

/// <summary>Configures a <see cref="Replica"/> for its whole lifetime.</summary>
/// <remarks>
/// With the defaults, a tick of 100 ms gives a heartbeat every 100 ms and an election timeout of 500 to 1,000 ms. A
/// host with shorter ticks should raise the tick counts.
/// </remarks>
internal sealed record ReplicaOptions
{
    public required ReplicaId Self { get; init; }

    /// <summary>
    /// The number of ticks between a leader's heartbeats. It must be at least 1 and less than
    /// <see cref="ElectionTicksMin"/>.
    /// </summary>
    public int HeartbeatTicks { get; init; } = 1;

    /// <summary>The shortest election timeout, in ticks.</summary>
    public int ElectionTicksMin { get; init; } = 5;

    /// <summary>
    /// The longest election timeout in ticks, inclusive. A leader also steps down if it has not heard from a quorum for
    /// this long.
    /// </summary>
    public int ElectionTicksMax { get; init; } = 10;

    /// <summary>
    /// The maximum number of entries in one <see cref="AppendEntries"/>. <see cref="Ready.Committed"/> holds up to
    /// sixteen times as many.
    /// </summary>
    public int AppendEntriesMax { get; init; } = 64;

    /// <summary>
    /// The maximum payload size of one <see cref="AppendEntries"/>. A larger entry is sent by itself.
    /// </summary>
    public int AppendBytesMax { get; init; } = 1024 * 1024;

    /// <summary>
    /// The maximum number of unacknowledged appends with entries per follower. At the limit, the follower gets no more
    /// until it replies. Appends of at least 64 entries are an exception, and may fill a window eight times as large.
    /// </summary>
    public int InFlightAppendsMax { get; init; } = 64;

    /// <summary>
    /// The payload size of a follower's unacknowledged appends at which the leader stops sending. One append of any
    /// size is always allowed.
    /// </summary>
    public long InFlightBytesMax { get; init; } = 8L * 1024 * 1024;

    /// <summary>
    /// The number of ticks that a follower gets to install a snapshot before the leader starts over. Each retry gets
    /// twice as many as the attempt before it.
    /// </summary>
    public int SnapshotTicksMax { get; init; } = 6000;

    /// <summary>The number of idle ticks after which a group falls asleep. With 0, it never sleeps.</summary>
    public int QuiesceAfterTicks { get; init; }

    /// <summary>
    /// The number of ticks after which a sleeping follower wakes by itself, if it still receives ticks. This is the
    /// last resort in case nobody reports a failed node.
    /// </summary>
    public int QuiescentTicksMax { get; init; } = 600;

    /// <summary>
    /// The lease settings, or null to disable lease reads. They must be the same on all replicas of the group.
    /// </summary>
    public LeaseOptions? Lease { get; init; }

    /// <summary>
    /// The maximum payload size of a leader's uncommitted entries. Proposals beyond it get
    /// <see cref="ProposeResult.Busy"/>, but a single proposal of any size is allowed.
    /// </summary>
    public long UncommittedBytesMax { get; init; } = 64L * 1024 * 1024;

    /// <summary>
    /// The maximum number of reads that wait for confirmation. Further reads get <see cref="ReadIndexResult.Busy"/>.
    /// </summary>
    public int PendingReadsMax { get; init; } = 65536;

    internal void Check()
    {
        Positive(HeartbeatTicks, nameof(HeartbeatTicks));
        Positive(AppendEntriesMax, nameof(AppendEntriesMax));
        Positive(AppendBytesMax, nameof(AppendBytesMax));
        Positive(InFlightAppendsMax, nameof(InFlightAppendsMax));
        Positive(InFlightBytesMax, nameof(InFlightBytesMax));
        Positive(SnapshotTicksMax, nameof(SnapshotTicksMax));
        Positive(QuiescentTicksMax, nameof(QuiescentTicksMax));
        Positive(UncommittedBytesMax, nameof(UncommittedBytesMax));
        Positive(PendingReadsMax, nameof(PendingReadsMax));
        Lease?.Check();
        if (QuiesceAfterTicks < 0)
        {
            throw new ReplicaOptionsException(
                nameof(QuiesceAfterTicks), $"must not be negative, but is {QuiesceAfterTicks}");
        }

        if (ElectionTicksMin <= HeartbeatTicks)
        {
            throw new ReplicaOptionsException(
                nameof(ElectionTicksMin),
                $"must be above HeartbeatTicks ({HeartbeatTicks}), but is {ElectionTicksMin}");
        }

        if (ElectionTicksMax < ElectionTicksMin)
        {
            throw new ReplicaOptionsException(
                nameof(ElectionTicksMax),
                $"must not be below ElectionTicksMin ({ElectionTicksMin}), but is {ElectionTicksMax}");
        }
    }

    private static void Positive(long value, string name)
    {
        if (value <= 0)
        {
            throw new ReplicaOptionsException(name, $"must be positive, but is {value}");
        }
    }
}
