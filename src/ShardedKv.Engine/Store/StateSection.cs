using ShardedKv.Core.Keys;

namespace ShardedKv.Engine.Store;

/// <summary>Identifies a part of a store that has its own hash: either one generation of a shard, or the group's own
/// records. The group's records sort first.</summary>
/// <param name="Shard">Null for the group's own records. The other two parameters then have no meaning.</param>
internal readonly record struct StateSection(KeyspaceId Keyspace, ShardId? Shard, ConfigNumber Generation)
{
    public static readonly StateSection Records;

    internal static readonly IComparer<StateSection> Order =
        Comparer<StateSection>.Create((a, b) => a.Rank.CompareTo(b.Rank));

    private (int, int, long) Rank => Shard is { } shard ? (Keyspace.Value, shard.Value, Generation.Value) : (-1, 0, 0);

    public override string ToString() =>
        Shard is { } shard ? $"shard {shard} of generation {Generation}" : "the group's records";

    /// <summary>Finds the section of a stored key. <paramref name="rest"/> is the key without the shard's prefix. Only
    /// that part is hashed, so that a shard has the same hash in every generation.</summary>
    /// <returns>False for rows that belong to no section. Those are the rows that hold the hashes themselves, and the
    /// watchers' change history, which is deleted in ranges without being read.</returns>
    internal static bool TryFind(ReadOnlySpan<byte> storedKey, out StateSection section, out ReadOnlySpan<byte> rest)
    {
        if (StoreKeys.TryReadShardPrefix(storedKey, out var keyspace, out var shard, out var generation))
        {
            section = new StateSection(keyspace, shard, generation);
            rest = storedKey[StoreKeys.ShardPrefixBytes..];
            return !StoreKeys.IsChanges(storedKey);
        }

        section = Records;
        rest = storedKey;
        return !storedKey.StartsWith(StoreKeys.StateHashesFirst);
    }
}
