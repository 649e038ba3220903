namespace ShardedKv.Raft;

/// <summary>Identifies the write of one <see cref="Ready"/>. A replica numbers its writes from 1.</summary>
internal readonly record struct PersistToken(long Value) : IComparable<PersistToken>
{
    public int CompareTo(PersistToken other) => Value.CompareTo(other.Value);

    public static bool operator <(PersistToken left, PersistToken right) => left.Value < right.Value;

    public static bool operator >(PersistToken left, PersistToken right) => left.Value > right.Value;

    public static bool operator <=(PersistToken left, PersistToken right) => left.Value <= right.Value;

    public static bool operator >=(PersistToken left, PersistToken right) => left.Value >= right.Value;

    public override string ToString() => $"write{Value}";
}
