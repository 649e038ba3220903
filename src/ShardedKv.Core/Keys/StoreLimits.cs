namespace ShardedKv.Core.Keys;

/// <summary>
/// The limits of a cluster. They are fixed when the cluster is created, and are the same on every node.
/// </summary>
/// <param name="KeyBytesMax">The longest key, from 1 to <see cref="Key.BytesMax"/> bytes.</param>
/// <param name="ValueBytesMax">
/// The longest value of a single write, from 0 bytes to 1 MiB. It also limits the result of an append.
/// </param>
public sealed record StoreLimits(int KeyBytesMax = Key.BytesMax, int ValueBytesMax = StoreLimits.ValueBytesCeiling)
{
    /// <summary>The largest allowed <see cref="ValueBytesMax"/>: 1 MiB.</summary>
    public const int ValueBytesCeiling = 1 << 20;

    /// <summary>
    /// How long a shard keeps a deduplication session, and so how long it recognizes a retried write. The default is
    /// one hour. The time only advances while the shard's group is running.
    /// </summary>
    public TimeSpan SessionLifetime { get; init; } = TimeSpan.FromHours(1);

    /// <summary>
    /// The most unacknowledged replies that a shard keeps for one deduplication session. Further writes in that session
    /// get <see cref="Requests.Busy"/>.
    /// </summary>
    public int SessionRepliesMax { get; init; } = 4096;

    /// <summary>
    /// The most deduplication sessions in one shard. A write that needs another session gets
    /// <see cref="Requests.Busy"/>. From feature level 53 on, writes with an ID are limited only by the disk.
    /// </summary>
    public int SessionsMax { get; init; } = 65_536;

    /// <summary>Which part of a key selects its shard.</summary>
    public KeyHashing Hashing { get; init; }

    /// <summary>Validates the limits.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A limit is outside its range. The exception names it.</exception>
    public void Check()
    {
        Within(KeyBytesMax, 1, Key.BytesMax, nameof(KeyBytesMax));
        Within(ValueBytesMax, 0, ValueBytesCeiling, nameof(ValueBytesMax));
        Within(SessionLifetime.TotalMilliseconds, 1, TimeSpan.FromDays(365).TotalMilliseconds, nameof(SessionLifetime));
        Within(SessionRepliesMax, 1, 1 << 20, nameof(SessionRepliesMax));
        Within(SessionsMax, 1, 1 << 24, nameof(SessionsMax));
        Within((double)Hashing, (double)KeyHashing.WholeKey, (double)KeyHashing.Tag, nameof(Hashing));
    }

    private static void Within(double value, double first, double last, string name)
    {
        if (value < first || value > last)
        {
            throw new ArgumentOutOfRangeException(name, value, $"{name} must be {first} to {last}, but is {value}.");
        }
    }
}
