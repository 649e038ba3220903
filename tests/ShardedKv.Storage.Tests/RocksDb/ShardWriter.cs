using System.Buffers.Binary;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Tests.RocksDb;

/// <summary>Writes the rows of shards as a group's state machine does, and knows what the store must hold.</summary>
internal sealed class ShardWriter(int seed)
{
    private readonly Random random = new(seed);
    private readonly SortedDictionary<byte[], byte[]> rows = new(StoreKeyComparer.Instance);
    private readonly HashSet<int> shards = [];
    private StateHashes? hashes;

    /// <summary>Every tenth row is a part of a large value, which counts for the bytes and not as a key.</summary>
    /// <param name="writes">A length of null deletes the row.</param>
    public void Write(ReplicaStore store, (int Shard, int Row, int? Length)[] writes)
    {
        var batch = Next(store);
        foreach (var (shard, row, length) in writes)
        {
            shards.Add(shard);
            var key = KeyOf(shard, row);
            if (length is { } bytes)
            {
                random.NextBytes(rows[key] = new byte[bytes]);
                batch.Put(key, rows[key]);
            }
            else
            {
                rows.Remove(key);
                batch.Delete(key);
            }
        }

        Apply(store, batch);
    }

    /// <summary>Writes rows as a piece of a moving shard: as a sorted run, if their range is empty.</summary>
    /// <param name="pieces">The rows of each ascend, and none is a part of a large value.</param>
    /// <returns>The batch, which the store has taken.</returns>
    public StoreBatch Arrive(ReplicaStore store, params (int Shard, IEnumerable<(int Row, int Length)> Rows)[] pieces)
    {
        var batch = Next(store);
        using (var scope = new ApplyScope(store, batch))
        {
            foreach (var (shard, piece) in pieces)
            {
                shards.Add(shard);
                var staged = piece.Select(row =>
                {
                    var key = KeyOf(shard, row.Row);
                    random.NextBytes(rows[key] = new byte[row.Length]);
                    return new StagedRow(key.AsMemory(StoreKeys.ShardPrefixBytes), rows[key]);
                });
                if (RowPacker<StagedRow>.Pack([.. staged]) is { IsEmpty: false } packed
                    && SortedRun.OfMove(PrefixOf(shard), packed) is var run && !scope.TryPutRun(run))
                {
                    run.Writes().ToList().ForEach(write => batch.Put(write.Key, write.Value!.Value));
                }
            }
        }

        Apply(store, batch);
        return batch;
    }

    /// <summary>Takes a snapshot, and returns a check that it still has the rows of this moment, by gets and by scans
    /// of random ranges in both directions. The check disposes of the snapshot.</summary>
    public Action Remember(ReplicaStore store, int rowsPerShard)
    {
        var snapshot = store.Snapshot();
        var then = new SortedDictionary<byte[], byte[]>(rows, StoreKeyComparer.Instance);
        return () =>
        {
            using (snapshot)
            {
                for (var round = 0; round < 4; round++)
                {
                    var (first, end) = (RandomKey(), RandomKey());
                    var expected = then.Where(row => new StoreRange(first, end).Contains(row.Key))
                        .Select(row => Text(row.Key, row.Value)).ToList();
                    Assert.Equal(expected, snapshot.Scan(first, end).Select(row => Text(row.Key, row.Value)));
                    Assert.Equal(expected, Visited(first, end));
                    expected.Reverse();
                    Assert.Equal(
                        expected, snapshot.Scan(first, end, descending: true).Select(row => Text(row.Key, row.Value)));
                }

                foreach (var key in Enumerable.Range(0, 30).Select(_ => RandomKey()))
                {
                    Assert.Equal(
                        then.TryGetValue(key, out var value) ? Text(key, value) : null,
                        snapshot.TryGet(key, out var read) ? Text(key, read) : null);
                }
            }
        };

        List<string> Visited(byte[] first, byte[] end)
        {
            var seen = new List<string>();
            IVisitsRows.Visit(snapshot, first, end, (key, row) =>
            {
                seen.Add(Text(key.ToArray(), row.ToArray()));
                return true;
            });
            return seen;
        }

        byte[] RandomKey() => KeyOf(random.Next(4), random.Next(rowsPerShard));

        static string Text(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) =>
            $"{Convert.ToHexString(key.Span)} {RowHash.Of([], value.Span)}";
    }

    public void DeleteShard(ReplicaStore store, int shard)
    {
        var batch = Next(store);
        var (first, end) = StoreKeys.DataOf(KeyspaceId.Default, new ShardId(shard), new ConfigNumber(1));
        batch.DeleteRange(first, end);
        rows.Keys.Where(key => key.AsSpan().StartsWith(first)).ToList().ForEach(key => rows.Remove(key));
        Apply(store, batch);
    }

    /// <summary>Small and large values and deletions in four shards, and now and then the end of a shard.</summary>
    public void WriteAtRandom(ReplicaStore store, int rowsPerShard)
    {
        if (random.Next(60) == 0)
        {
            DeleteShard(store, random.Next(4));
            return;
        }

        Write(store, [.. Enumerable.Range(0, random.Next(1, 20)).Select(_ => (
            random.Next(4),
            random.Next(rowsPerShard),
            random.Next(40) switch { < 10 => (int?)null, 10 => 40_000, _ => random.Next(600) }))]);
    }

    /// <summary>The rows are the model's, by scan and by get, and so are the sizes if the store keeps them.</summary>
    public void AssertHolds(ReplicaStore store)
    {
        using var snapshot = store.Snapshot();
        var stored = snapshot.Scan(StoreKeys.ShardsDataFirst, StoreKeys.End).ToList();
        Assert.Equal(rows.Count, stored.Count);
        foreach (var ((key, value), row) in rows.Zip(stored))
        {
            Assert.True(row.Key.Span.SequenceEqual(key) && row.Value.Span.SequenceEqual(value), Convert.ToHexString(key));
            Assert.True(snapshot.TryGet(key, out var read) && read.Span.SequenceEqual(value), Convert.ToHexString(key));
        }

        var sizes = store.Sizes();
        Assert.True(sizes is not null || store.Engine == StoreEngine.Sqlite);
        foreach (var prefix in shards.Where(_ => sizes is not null).Select(PrefixOf))
        {
            var own = rows.Where(row => row.Key.AsSpan().StartsWith(prefix)).ToList();
            var expected = new RangeSize(
                own.Count(row => row.Key.Length == prefix.Length + 4), own.Sum(row => row.Key.Length + row.Value.Length));
            Assert.Equal(expected, sizes!.Of(prefix));
        }
    }

    public static int CountRows(IStoreSnapshot snapshot, int shard) =>
        snapshot.Scan(PrefixOf(shard), StoreKeys.EndOf(PrefixOf(shard))).Count();

    private static byte[] PrefixOf(int shard) =>
        StoreKeys.ValuePrefix(KeyspaceId.Default, new ShardId(shard), new ConfigNumber(1));

    private static byte[] KeyOf(int shard, int row)
    {
        var number = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(number, row);
        return StoreKeys.Value(PrefixOf(shard), row % 10 == 9 ? [.. ReservedKeys.Prefix, .. number] : number);
    }

    private static StoreBatch Next(ReplicaStore store) => new(new LogPosition(store.Applied.Index.Next(), new Term(1)));

    private void Apply(ReplicaStore store, StoreBatch batch)
    {
        using (var before = store.Snapshot())
        {
            (hashes ??= StateHashes.Load(before)).Fold(batch, before);
        }

        store.Write(batch);
    }
}
