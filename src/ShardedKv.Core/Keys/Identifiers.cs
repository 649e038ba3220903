namespace ShardedKv.Core.Keys;

/// <summary>Identifies a shard, which is a fixed part of the key space. Shards are numbered from 0.</summary>
public readonly record struct ShardId(int Value) : IComparable<ShardId>
{
    public int CompareTo(ShardId other) => Value.CompareTo(other.Value);

    public override string ToString() => $"s{Value}";

    public static bool operator <(ShardId left, ShardId right) => left.Value < right.Value;

    public static bool operator <=(ShardId left, ShardId right) => left.Value <= right.Value;

    public static bool operator >(ShardId left, ShardId right) => left.Value > right.Value;

    public static bool operator >=(ShardId left, ShardId right) => left.Value >= right.Value;
}

/// <summary>
/// The number of a configuration, which is a version of the map from shards to groups. It increases with each new map,
/// and 0 is the empty map before the first.
/// </summary>
public readonly record struct ConfigNumber(long Value) : IComparable<ConfigNumber>
{
    public ConfigNumber Next() => new(Value + 1);

    public int CompareTo(ConfigNumber other) => Value.CompareTo(other.Value);

    public override string ToString() => $"c{Value}";

    public static bool operator <(ConfigNumber left, ConfigNumber right) => left.Value < right.Value;

    public static bool operator <=(ConfigNumber left, ConfigNumber right) => left.Value <= right.Value;

    public static bool operator >(ConfigNumber left, ConfigNumber right) => left.Value > right.Value;

    public static bool operator >=(ConfigNumber left, ConfigNumber right) => left.Value >= right.Value;
}

/// <summary>All shards and configurations lie under a keyspace; there is one today.</summary>
internal readonly record struct KeyspaceId(int Value)
{
    public static readonly KeyspaceId Default = new(0);

    public override string ToString() => $"k{Value}";
}
