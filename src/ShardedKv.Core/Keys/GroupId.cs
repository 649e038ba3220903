namespace ShardedKv.Raft;

/// <summary>
/// Identifies a Raft group, which is a set of replicas that stores some of the shards. Group 0 is the meta group, which
/// stores the cluster's metadata; data groups are numbered from 1.
/// </summary>
public readonly record struct GroupId(int Value) : IComparable<GroupId>
{
    public int CompareTo(GroupId other) => Value.CompareTo(other.Value);

    public static bool operator <(GroupId left, GroupId right) => left.Value < right.Value;

    public static bool operator >(GroupId left, GroupId right) => left.Value > right.Value;

    public static bool operator <=(GroupId left, GroupId right) => left.Value <= right.Value;

    public static bool operator >=(GroupId left, GroupId right) => left.Value >= right.Value;

    public override string ToString() => $"g{Value}";
}
