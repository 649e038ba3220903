namespace ShardedKv.Core.Requests;

/// <summary>The limits on the time to live (TTL) of a key or lock.</summary>
public static class ExpiryBounds
{
    /// <summary>The longest TTL: 100 years (36,525 days).</summary>
    public static readonly TimeSpan Max = TimeSpan.FromDays(36_525);

    /// <summary>
    /// Returns true if <paramref name="after"/> is a valid TTL: positive and at most <see cref="Max"/>.
    /// </summary>
    public static bool Hold(TimeSpan after) => after > TimeSpan.Zero && after <= Max;
}
