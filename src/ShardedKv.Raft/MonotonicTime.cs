namespace ShardedKv.Raft;

/// <summary>
/// A reading, in milliseconds, of a clock that never goes back and cannot be set. Readings are comparable only within
/// one process.
/// </summary>
internal readonly record struct MonotonicTime(long Milliseconds) : IComparable<MonotonicTime>
{
    public int CompareTo(MonotonicTime other) => Milliseconds.CompareTo(other.Milliseconds);

    public static bool operator <(MonotonicTime left, MonotonicTime right) => left.Milliseconds < right.Milliseconds;

    public static bool operator >(MonotonicTime left, MonotonicTime right) => left.Milliseconds > right.Milliseconds;

    public static bool operator <=(MonotonicTime left, MonotonicTime right) => left.Milliseconds <= right.Milliseconds;

    public static bool operator >=(MonotonicTime left, MonotonicTime right) => left.Milliseconds >= right.Milliseconds;

    public override string ToString() => $"{Milliseconds}ms";
}
