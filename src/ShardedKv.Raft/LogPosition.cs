namespace ShardedKv.Raft;

/// <summary>
/// Identifies an entry by its index and term. Two logs that hold the same position are equal up to it (Raft §5.3).
/// </summary>
/// <remarks>
/// Positions are ordered by term and then by index, which is "more up-to-date" in Raft §5.4.1. The default value is
/// <see cref="Zero"/>.
/// </remarks>
internal readonly record struct LogPosition(LogIndex Index, Term Term) : IComparable<LogPosition>
{
    /// <summary>The position before the first entry, which every log matches.</summary>
    public static LogPosition Zero => default;

    public int CompareTo(LogPosition other)
    {
        var byTerm = Term.CompareTo(other.Term);
        return byTerm != 0 ? byTerm : Index.CompareTo(other.Index);
    }

    public static bool operator <(LogPosition left, LogPosition right) => left.CompareTo(right) < 0;

    public static bool operator >(LogPosition left, LogPosition right) => left.CompareTo(right) > 0;

    public static bool operator <=(LogPosition left, LogPosition right) => left.CompareTo(right) <= 0;

    public static bool operator >=(LogPosition left, LogPosition right) => left.CompareTo(right) >= 0;

    public override string ToString() => $"({Index},{Term})";
}
