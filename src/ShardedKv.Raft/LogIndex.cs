namespace ShardedKv.Raft;

/// <summary>The index of a log entry. The first entry has index 1, and 0 stands for the empty log.</summary>
internal readonly record struct LogIndex(long Value) : IComparable<LogIndex>
{
    public static LogIndex Zero => default;

    public LogIndex Next() => new(Value + 1);

    /// <summary>Returns the preceding index. For 0 that is -1, which no log holds.</summary>
    public LogIndex Before() => new(Value - 1);

    public static LogIndex Min(LogIndex left, LogIndex right) => left <= right ? left : right;

    public static LogIndex Max(LogIndex left, LogIndex right) => left >= right ? left : right;

    public int CompareTo(LogIndex other) => Value.CompareTo(other.Value);

    public static bool operator <(LogIndex left, LogIndex right) => left.Value < right.Value;

    public static bool operator >(LogIndex left, LogIndex right) => left.Value > right.Value;

    public static bool operator <=(LogIndex left, LogIndex right) => left.Value <= right.Value;

    public static bool operator >=(LogIndex left, LogIndex right) => left.Value >= right.Value;

    public override string ToString() => $"i{Value}";
}
