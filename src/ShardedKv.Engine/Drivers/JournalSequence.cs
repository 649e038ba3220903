namespace ShardedKv.Engine.Drivers;

/// <summary>Numbers an event in a replica's journal. Numbers start at 1, have no gaps, and are never reused after a
/// deletion.</summary>
internal readonly record struct JournalSequence(long Value) : IComparable<JournalSequence>
{
    /// <summary>The highest sequence number of a journal that has never been written to.</summary>
    public static JournalSequence Zero => default;

    public JournalSequence Next() => new(Value + 1);

    public JournalSequence Before() => new(Value - 1);

    public int CompareTo(JournalSequence other) => Value.CompareTo(other.Value);

    public static bool operator <(JournalSequence left, JournalSequence right) => left.Value < right.Value;

    public static bool operator >(JournalSequence left, JournalSequence right) => left.Value > right.Value;

    public static bool operator <=(JournalSequence left, JournalSequence right) => left.Value <= right.Value;

    public static bool operator >=(JournalSequence left, JournalSequence right) => left.Value >= right.Value;

    public override string ToString() => $"event{Value}";
}
