using System.Buffers.Binary;
using Microsoft.Extensions.Caching.Distributed;
using ShardedKv.Core.Requests;

namespace ShardedKv.Extensions.Caching;

/// <summary>When a cache entry expires. It is stored before the entry's bytes.</summary>
/// <remarks>
/// The header is the byte 1, and then two little-endian 64-bit numbers of ticks: the sliding time, and the end in UTC.
/// Zero means none.
/// </remarks>
internal readonly record struct CacheLifetime(TimeSpan? Sliding, DateTimeOffset? End)
{
    public const int HeaderBytes = 17;

    private const byte Format = 1;

    /// <summary>Renewing an entry is a write. Each renewal adds up to this much, so most reads of a busy entry need
    /// none.</summary>
    private static readonly TimeSpan SlackMax = TimeSpan.FromSeconds(1);

    /// <exception cref="ArgumentOutOfRangeException">The end has passed.</exception>
    public static CacheLifetime Of(DistributedCacheEntryOptions options, DateTimeOffset now)
    {
        var end = options.AbsoluteExpirationRelativeToNow is { } relative
            ? relative < DateTimeOffset.MaxValue - now ? now + relative : DateTimeOffset.MaxValue
            : options.AbsoluteExpiration;
        return end <= now
            ? throw new ArgumentOutOfRangeException(nameof(options), end, "The expiration must be in the future.")
            : new(options.SlidingExpiration, end);
    }

    /// <returns>Null if the value was not written by this cache.</returns>
    public static CacheLifetime? Read(ReadOnlySpan<byte> value)
    {
        if (value.Length < HeaderBytes || value[0] != Format)
        {
            return null;
        }

        var sliding = BinaryPrimitives.ReadInt64LittleEndian(value[1..]);
        var end = BinaryPrimitives.ReadInt64LittleEndian(value[9..]);
        return sliding < 0 || end < 0 || end > DateTimeOffset.MaxValue.UtcTicks
            ? null
            : new(sliding == 0 ? null : new TimeSpan(sliding), end == 0 ? null : new DateTimeOffset(end, default));
    }

    public void Write(Span<byte> value)
    {
        value[0] = Format;
        BinaryPrimitives.WriteInt64LittleEndian(value[1..], Sliding?.Ticks ?? 0);
        BinaryPrimitives.WriteInt64LittleEndian(value[9..], End?.UtcTicks ?? 0);
    }

    /// <summary>The key's time to live after a use; null if the entry lasts longer than any that the store takes.
    /// </summary>
    public TimeSpan? TimeToLive(DateTimeOffset now)
    {
        var idle = Sliding is { } sliding && sliding < ExpiryBounds.Max
            ? sliding + (sliding / 10 < SlackMax ? sliding / 10 : SlackMax)
            : TimeSpan.MaxValue;
        var time = End - now is { } left && left < idle ? left : idle;
        return time > ExpiryBounds.Max ? null : time;
    }

    /// <param name="left">The time that the key has left.</param>
    public bool NeedsRenewal(TimeSpan? left, DateTimeOffset now) => left < Sliding && left < TimeToLive(now);
}
