using System.Runtime.InteropServices;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Store;

namespace ShardedKv.Storage.Memory;

/// <summary>The exact number of keys and bytes in each shard of a store, or a memtable's changes to them.</summary>
internal sealed class ShardTotals
{
    private readonly Dictionary<StateSection, RangeSize> shards = [];

    /// <summary>Of all shards together.</summary>
    public long Bytes => shards.Values.Sum(size => size.Bytes);

    public long Rows => shards.Values.Sum(size => size.Rows);

    public static ShardTotals Read(BinaryReader reader)
    {
        var totals = new ShardTotals();
        for (var left = reader.ReadInt32(); left > 0; left--)
        {
            var shard = new StateSection(
                new KeyspaceId(reader.ReadInt32()), new ShardId(reader.ReadInt32()), new ConfigNumber(reader.ReadInt64()));
            totals.shards[shard] = new RangeSize(reader.ReadInt64(), reader.ReadInt64());
        }

        return totals;
    }

    /// <param name="storedKey">Any key of the shard, or a prefix that names it.</param>
    public RangeSize Of(ReadOnlySpan<byte> storedKey) =>
        StateSection.TryFind(storedKey, out var shard, out _) ? shards.GetValueOrDefault(shard) : default;

    public void Add(StateSection shard, RangeSize change)
    {
        ref var size = ref CollectionsMarshal.GetValueRefOrAddDefault(shards, shard, out _);
        size = size.Plus(change);
    }

    public void Add(ReadOnlySpan<byte> storedKey, RangeSize change)
    {
        if (change != default && StateSection.TryFind(storedKey, out var shard, out _))
        {
            Add(shard, change);
        }
    }

    /// <summary>Forgets the shards that lie in deleted ranges. A range holds all values of a shard or none.</summary>
    /// <returns>The bytes that they held.</returns>
    public long Remove(IReadOnlyCollection<StoreRange> ranges)
    {
        var bytes = 0L;
        foreach (var (shard, size) in ranges.Count == 0 ? [] : shards.ToList())
        {
            var prefix = StoreKeys.ValuePrefix(shard.Keyspace, shard.Shard!.Value, shard.Generation);
            if (ranges.Any(range => range.Contains(prefix)))
            {
                shards.Remove(shard);
                bytes += size.Bytes;
            }
        }

        return bytes;
    }

    /// <summary>New totals, with a memtable's changes.</summary>
    /// <param name="droppedBytes">What the shards held that the table deletes whole.</param>
    public ShardTotals After(Memtable table, out long droppedBytes)
    {
        var after = new ShardTotals();
        foreach (var (shard, size) in shards.Concat(table.SizeChanges.shards))
        {
            after.Add(shard, size);
        }

        droppedBytes = after.Remove(table.DeletedRangesAt(long.MaxValue));
        return after;
    }

    public void Write(BinaryWriter writer)
    {
        writer.Write(shards.Count);
        foreach (var (shard, size) in shards)
        {
            writer.Write(shard.Keyspace.Value);
            writer.Write(shard.Shard!.Value.Value);
            writer.Write(shard.Generation.Value);
            writer.Write(size.Rows);
            writer.Write(size.Bytes);
        }
    }
}
