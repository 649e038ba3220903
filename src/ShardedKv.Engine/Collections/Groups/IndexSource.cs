using ShardedKv.Core.Keys;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Collections;

/// <summary>Pairs one snapshot of a group's store with the served shards that a lookup reads from it.</summary>
internal sealed class IndexSource(ListedShard[] shards, IStoreSnapshot snapshot, KnownCoverages coverages)
{
    private readonly int[] _numbers = Array.ConvertAll(shards, static shard => shard.Owned.Shard.Value);

    public ListedShard[] Shards => shards;

    /// <summary>The shards in which transactions have locked keys.</summary>
    public ListedShard[] WithLocks { get; } = Array.FindAll(shards, static shard => shard.HasLocks);

    public IStoreSnapshot Snapshot => snapshot;

    public KnownCoverages Coverages => coverages;

    public bool Has(ShardId shard) => _numbers.Contains(shard.Value);

    /// <returns>Null if none of these shards has the key.</returns>
    public OwnedShard? ShardOf(RoutingKey key) => Array.Find(shards, shard => shard.Owned.Range.Contains(key))?.Owned;

    /// <returns>The shard that owns the index row. It is null if the row belongs to none of these shards, or to another
    /// copy of one of them.</returns>
    public OwnedShard? OwnerOf(ReadOnlySpan<byte> row)
    {
        var owner = IndexOwner.OfRow(row);
        var place = _numbers.AsSpan().IndexOf(owner.Shard.Value);
        return place >= 0 && shards[place].Owned.IndexOwner == owner ? shards[place].Owned : null;
    }

    /// <summary>Returns the index rows of a range, including those for which <see cref="OwnerOf"/> is null.</summary>
    public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Rows(
        byte[] first, byte[] end, int rowsExpected, bool descending = false) =>
        first.AsSpan().SequenceCompareTo(end) >= 0
            ? []
            : IListsRows.List(snapshot, new(first, end), descending, int.MaxValue, rowsExpected);

    /// <summary>Merges the keys of several groups' index rows in key order.</summary>
    /// <param name="rowsExpected">How many rows the caller expects to read from all groups together.</param>
    public static IEnumerable<(IndexSource Source, ReadOnlyMemory<byte> Key)> Merged(
        IndexSource[] sources, byte[] first, byte[] end, int rowsExpected, bool descending)
    {
        var share = (double)rowsExpected / sources.Length;
        var ofEach = Math.Min(rowsExpected, (int)Math.Ceiling(share + Math.Sqrt(share)) + 1);
        var cursors = Array.ConvertAll(sources, source => source.Rows(first, end, ofEach, descending).GetEnumerator());
        try
        {
            // An empty key stands for a source that has ended.
            var heads = Array.ConvertAll(cursors, static cursor => cursor.MoveNext() ? cursor.Current.Key : default);
            while (FirstOf(heads, descending) is >= 0 and var next)
            {
                yield return (sources[next], heads[next]);
                heads[next] = cursors[next].MoveNext() ? cursors[next].Current.Key : default;
            }
        }
        finally
        {
            Array.ForEach(cursors, static cursor => cursor.Dispose());
        }
    }

    /// <returns>-1 if all keys are empty.</returns>
    private static int FirstOf(ReadOnlyMemory<byte>[] keys, bool descending)
    {
        var first = -1;
        for (var i = 0; i < keys.Length; i++)
        {
            if (!keys[i].IsEmpty && (first < 0 || (keys[i].Span.SequenceCompareTo(keys[first].Span) > 0) == descending))
            {
                first = i;
            }
        }

        return first;
    }
}
