namespace ShardedKv.Raft;

/// <summary>
/// Identifies a replica by the number that the meta group issued. Numbers are never reused, so a replica that has lost
/// its data returns under a new ID.
/// </summary>
internal readonly record struct ReplicaId(long Value) : IComparable<ReplicaId>
{
    public int CompareTo(ReplicaId other) => Value.CompareTo(other.Value);

    public static bool operator <(ReplicaId left, ReplicaId right) => left.Value < right.Value;

    public static bool operator >(ReplicaId left, ReplicaId right) => left.Value > right.Value;

    public static bool operator <=(ReplicaId left, ReplicaId right) => left.Value <= right.Value;

    public static bool operator >=(ReplicaId left, ReplicaId right) => left.Value >= right.Value;

    public override string ToString() => $"r{Value}";
}
