namespace ShardedKv.Raft;

/// <summary>Names one <see cref="Ready"/>'s write; rising, from 1.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct PersistToken(long Value) : IComparable<PersistToken>
{
    public int CompareTo(PersistToken other) => Value.CompareTo(other.Value);

    public static bool operator <(PersistToken left, PersistToken right) => left.Value < right.Value;

    public static bool operator >(PersistToken left, PersistToken right) => left.Value > right.Value;

    public static bool operator <=(PersistToken left, PersistToken right) => left.Value <= right.Value;

    public static bool operator >=(PersistToken left, PersistToken right) => left.Value >= right.Value;

    public override string ToString() => $"write{Value}";
}
