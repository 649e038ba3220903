using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Holds the limits and timeouts with which a group's leader fetches shards.</summary>
internal sealed record HandOffOptions
{
    /// <summary>The maximum number of shards that are fetched at a time. Shards that are already assigned to the group
    /// have priority, and announced ones use only the slots that remain. Each copy may have three pieces in flight, and
    /// more within <see cref="HandOffBounds.WindowBytesMax"/>. In addition, this many copies that have caught up may
    /// poll for changes.</summary>
    public int CopiesMax { get; init; } = 4;

    /// <summary>The maximum number of requests in flight that tell a source to delete a shard.</summary>
    public int CollectsMax { get; init; } = 16;

    /// <summary>The timeout of a request or a proposal. It is extended if round trips are long.</summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The backoff before a refused or lost request is retried. It doubles with each failure.</summary>
    public TimeSpan RetryPause { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The longest backoff. It is short because no group serves a frozen shard until the target has reached
    /// the source, which may have a new leader by now.</summary>
    public TimeSpan RetryPauseMax { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The interval at which the copy of an announced shard polls for changes once it has caught up.</summary>
    public TimeSpan ChangesPause { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The rate limit for all copies of announced shards together, in encoded bytes. Shards that are already
    /// assigned to the group are fetched without a limit, because no group serves them meanwhile.</summary>
    public long AnnouncedBytesPerSecond { get; init; } = 32L << 20;

    /// <summary>The longest pause after a piece of an announced shard's rows, as a multiple of the time that the piece
    /// took. Copies pause only as far as they slow down the clients of the source or the target. 0 means no pause.
    /// </summary>
    public int AnnouncedRest { get; init; } = 6;

    /// <summary>The number of the source's log entries that a copy may lack and still count as caught up.</summary>
    public long CloseEntriesMax { get; init; } = 256;

    /// <summary>Entries that the source may log while rows are being copied, before their changes are fetched.
    /// </summary>
    internal long RowsLagMax { get; init; } = HandOffBounds.RoundEntriesMax / 2;

    /// <summary>The least that a round trip is taken to last, in milliseconds. The simulator sets it, so that its quick
    /// networks carry several pieces at a time too.</summary>
    internal long RoundTripMin { get; init; }

    /// <summary>A copy stops pausing for clients before it has lasted this long.</summary>
    internal TimeSpan AnnouncedTimeMax { get; init; } = TimeSpan.FromMinutes(10);

    internal void Check()
    {
        Positive(CopiesMax, nameof(CopiesMax));
        Positive(CollectsMax, nameof(CollectsMax));
        Positive(AttemptTimeout.Ticks, nameof(AttemptTimeout));
        Positive(RetryPause.Ticks, nameof(RetryPause));
        Positive(RetryPauseMax.Ticks, nameof(RetryPauseMax));
        Positive(ChangesPause.Ticks, nameof(ChangesPause));
        Positive(AnnouncedBytesPerSecond, nameof(AnnouncedBytesPerSecond));
        Positive(CloseEntriesMax, nameof(CloseEntriesMax));
        Invariant.Holds(AnnouncedRest >= 0, $"{nameof(AnnouncedRest)} is not negative");
    }

    private static void Positive(long value, string name) => Invariant.Holds(value > 0, $"{name} is positive");
}
