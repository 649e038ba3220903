using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>Holds all shard generations of a group, and tracks which of them the current entry has changed.</summary>
internal sealed class ShardGenerations
{
    private readonly SortedDictionary<(ShardId Shard, ConfigNumber Generation), ShardGeneration> generations = [];
    private readonly List<ShardGeneration> touched = [];
    private bool hasDeletedRows;

    public static ShardGenerations Load(IStoreSnapshot snapshot)
    {
        var loaded = new ShardGenerations();
        foreach (var (shard, record) in Records(snapshot))
        {
            var generation = new ShardGeneration(shard, record);
            generation.Newest.Publish(record.Revision, record.HasLocks, snapshot.Applied.Index);
            generation.Values.Load(snapshot);
            generation.Locks.Load(snapshot);
            generation.Transactions.Load(snapshot);
            loaded.generations.Add((shard, record.Generation), generation);
        }

        return loaded;
    }

    /// <summary>Reads all shard records from a snapshot, ordered by shard and generation.</summary>
    /// <exception cref="CoreFormatException">A record's key does not name its generation, as in a store that a
    /// pre-release build wrote.</exception>
    public static IEnumerable<(ShardId Shard, ShardRecord Record)> Records(IStoreSnapshot snapshot) =>
        Read(snapshot, StoreKeys.ShardsFirst, StoreKeys.ShardsEnd);

    /// <summary>The records of one shard, the oldest first.</summary>
    public static IEnumerable<ShardRecord> RecordsOf(ShardId shard, IStoreSnapshot snapshot) => Read(
        snapshot,
        StoreKeys.Shard(KeyspaceId.Default, shard, default),
        StoreKeys.Shard(KeyspaceId.Default, shard, new ConfigNumber(long.MaxValue))).Select(stored => stored.Record);

    /// <returns>The generation, or null if the group does not have it.</returns>
    public ShardGeneration? Find(ShardId shard, ConfigNumber generation) =>
        generations.GetValueOrDefault((shard, generation));

    /// <summary>Returns the generations of one shard, the oldest first.</summary>
    public IEnumerable<ShardGeneration> Of(ShardId shard) =>
        generations.Values.Where(generation => generation.Shard == shard);

    public IEnumerable<ShardGeneration> All => generations.Values;

    /// <returns>The generation that the configuration took away from this group, or null if there is none or it has
    /// been deleted.</returns>
    public ShardGeneration? LostBy(ShardId shard, ConfigNumber number) => Of(shard).FirstOrDefault(generation => generation.LostAt == number);

    public ShardGeneration Add(ShardId shard, ShardRecord record)
    {
        var generation = new ShardGeneration(shard, record);
        generations.Add((shard, record.Generation), generation);
        Touch(generation);
        return generation;
    }

    /// <summary>Deletes a generation with all its data, at a cost that does not depend on the amount of data.</summary>
    public void Remove(ShardGeneration generation, StoreBatch batch)
    {
        Invariant.Holds(!generation.HasStagedChanges, "an entry that writes to a shard does not delete it as well");
        generations.Remove((generation.Shard, generation.Generation));
        touched.Remove(generation);
        batch.Delete(StoreKeys.Shard(KeyspaceId.Default, generation.Shard, generation.Generation));
        DeleteRows(generation, batch);
    }

    public void DeleteRows(ShardGeneration generation, StoreBatch batch)
    {
        hasDeletedRows = true;
        generation.Values.Clear();
        generation.Locks.Clear();
        generation.Changes.Clear();
        generation.Transactions.Clear();
        var (first, end) = StoreKeys.DataOf(KeyspaceId.Default, generation.Shard, generation.Generation);
        batch.DeleteRange(first, end);
    }

    /// <summary>Marks a generation as changed, so that its record and other pending changes are written when the entry
    /// ends.</summary>
    public void Touch(ShardGeneration generation)
    {
        if (!generation.IsTouched)
        {
            generation.IsTouched = true;
            touched.Add(generation);
        }
    }

    /// <summary>Returns the touched generations in the order in which the entry touched them, and clears the
    /// list.</summary>
    public IReadOnlyList<ShardGeneration> TakeTouched()
    {
        if (touched.Count == 0)
        {
            return [];
        }

        ShardGeneration[] taken = [.. touched];
        touched.Clear();
        return taken;
    }

    /// <returns>Whether the rows of a generation were deleted since the last call.</returns>
    public bool TakeDeletion()
    {
        var had = hasDeletedRows;
        hasDeletedRows = false;
        return had;
    }

    /// <summary>Returns the generations that are serving, sorted by range.</summary>
    public ImmutableArray<ShardGeneration> Serving() =>
        [.. generations.Values.Where(generation => generation.State == ShardState.Serving).OrderBy(generation => generation.Range.First)];

    private static IEnumerable<(ShardId Shard, ShardRecord Record)> Read(
        IStoreSnapshot snapshot, byte[] first, byte[] end)
    {
        foreach (var (key, row) in snapshot.Scan(first, end))
        {
            var (shard, generation) = StoreKeys.ShardOf(key.Span);
            var record = ShardRecord.Decode(row);
            if (record.Generation != generation)
            {
                throw new CoreFormatException(
                    $"the record of {shard} is stored under generation {generation}, "
                    + $"but names generation {record.Generation}");
            }

            yield return (shard, record);
        }
    }
}
