using System.Text;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Tests.Stores;

public sealed class RowCacheTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly StoreMemory memory = new(1 << 20, 8 << 20);

    public void Dispose() => directory.Dispose();

    [Fact]
    public void A_row_is_found_only_for_its_store_and_key_and_is_not_added_for_an_outdated_view()
    {
        var (cache, view) = (new RowCache(1 << 20), new CachedView(owner: 1, number: 5));

        cache.Add(view, "key"u8, hash: 7, "old"u8);
        cache.Add(view, "key"u8, hash: 7, "row"u8);
        cache.Outdate(view);
        cache.Add(view, "key"u8, hash: 7, "late"u8);

        var found = cache.Find(owner: 1, "key"u8, hash: 7)!.Value;
        Assert.Equal(("row", 5), (Encoding.UTF8.GetString(found.Row), found.Since));
        Assert.Null(cache.Find(owner: 2, "key"u8, hash: 7));
        Assert.Null(cache.Find(owner: 1, "ke"u8, hash: 7));
        Assert.Null(cache.Find(owner: 1, "keyr"u8, hash: 7));
        Assert.True(cache.Remove(owner: 1, "key"u8, hash: 7));
        Assert.Null(cache.Find(owner: 1, "key"u8, hash: 7));
    }

    [Fact]
    public void Rows_that_fill_a_small_part_of_the_cache_do_not_push_each_other_out()
    {
        var (cache, random, view) = (new RowCache(16 << 20), new Random(1), new CachedView(1, 1));
        (byte[] Key, int Hash)[] keys =
            [.. Enumerable.Range(0, 10_000).Select(number => (BitConverter.GetBytes(number), random.Next()))];

        Array.ForEach(keys, key => cache.Add(view, key.Key, key.Hash, new byte[256]));

        Assert.InRange(keys.Count(key => cache.Find(1, key.Key, key.Hash) is null), 0, 2);
    }

    [Fact]
    public void Threads_that_overwrite_each_others_rows_get_only_their_own_and_it_stays_within_its_bound()
    {
        const int bytesMax = 64 * 1024;
        var (cache, hits) = (new RowCache(bytesMax), 0);

        Parallel.For(0, 4, owner =>
        {
            var (random, view) = (new Random(owner), new CachedView(owner, 1));
            for (var read = 0; read < 100_000; read++)
            {
                var number = random.Next(100);
                var key = BitConverter.GetBytes(number);
                var stored = new byte[20 * number];
                Array.Fill(stored, (byte)((100 * owner) + number));
                if (cache.Find(owner, key, KeyHash.Of(key)) is { } found)
                {
                    Assert.True(found.Row.AsSpan().SequenceEqual(stored));
                    Interlocked.Increment(ref hits);
                }
                else
                {
                    cache.Add(view, key, KeyHash.Of(key), stored);
                }
            }
        });

        Assert.InRange(hits, 10_000, 400_000);
        Assert.InRange(cache.Bytes, 1, bytesMax);
    }

    /// <summary>The smaller cache has room for a few blocks.</summary>
    [Theory, InlineData(true, 8 << 20), InlineData(true, 32 << 10), InlineData(false, 8 << 20)]
    public async Task Cached_keys_and_rows_equal_a_scan_in_new_and_old_snapshots_while_the_store_changes(
        bool isRocksDb, int cacheBytes)
    {
        var (random, shared) = (new Random(cacheBytes), new StoreMemory(1 << 20, cacheBytes));
        using var store = ReplicaStore.Open(
            Path.Combine(directory.Path, "store"),
            new() { Memory = shared, Engine = () => isRocksDb ? StoreEngine.RocksDb : StoreEngine.Sqlite });
        var (older, mostKeyBytes, passed) = (store.Snapshot(), 0L, 0);
        for (var index = 1; index <= 80; index++)
        {
            var batch = new StoreBatch(new LogPosition(new LogIndex(index), new Term(1)));
            if (index % 25 == 0 && AnyRange() is var gone)
            {
                batch.DeleteRange(gone.First, gone.End);
            }

            foreach (var _ in Enumerable.Range(0, index % 25 == 0 ? 0 : index < 5 ? 1_000 : 40))
            {
                (random.Next(3) == 0 ? () =>
                    batch.Delete(AnyKey()) : new Action(() => batch.Put(AnyKey(), new[] { (byte)index })))();
            }

            store.Write(batch);
            await (random.Next(4) == 0 ? store.FlushAsync() : Task.CompletedTask);
            var newer = store.Snapshot();
            Array.ForEach([older, newer, older, newer], Compare);
            (older, newer) = !isRocksDb || random.Next(5) == 0 ? (newer, older) : (older, newer);
            newer.Dispose();
            mostKeyBytes = Math.Max(mostKeyBytes, shared.Keys.Bytes);
        }

        older.Dispose();
        Assert.InRange(passed, 1_000, int.MaxValue);
        Assert.InRange(mostKeyBytes, 1, cacheBytes / 8);

        byte[] AnyKey() => KeyOf((byte)(0xFD + random.Next(2)), (byte)random.Next(40), (byte)random.Next(40));

        // A few keys have another ending.
        static byte[] KeyOf(byte start, byte high, byte low) =>
            [start, 0xFF, high, low, .. new byte[15], (byte)(high == 20 && low == 20 ? 1 : 0)];

        StoreRange AnyRange() =>
            AnyKey() is var first ? new(first, [.. first[..2], (byte)(first[2] + 1 + random.Next(40))]) : default;

        void Compare(IStoreSnapshot snapshot)
        {
            var (range, descending) = (AnyRange(), random.Next(2) == 0);
            var rows = snapshot.Scan(range.First, range.End, descending).ToList();
            var cursor = IListsRows.Keys(snapshot, new(range.First[..2], range, descending, KeysExpected: 3));
            foreach (var (key, row) in rows)
            {
                Assert.True(cursor.MoveNext() && cursor.Current.Span.SequenceEqual(key.Span[2..]));
                Assert.True(IListsRows.TryGetPopular(snapshot, key.Span, out var cached)
                    && cached.Span.SequenceEqual(row.Span));
            }

            Assert.False(cursor.MoveNext());
            cursor = IListsRows.Keys(snapshot, new(range.First[..2], range, descending, KeysExpected: 3));
            for (var place = 0; cursor.MoveNext(); place++)
            {
                var (count, bound) = (random.Next(50), random.Next(place, rows.Count + 1));
                var ahead = cursor.Ahead(count);
                Assert.Contains(rows.Skip(place).Take(count + 1), row => row.Key.Span[2..].SequenceEqual(ahead.Span));
                var run = cursor.Pass(count, bound < rows.Count ? rows[bound].Key.Span[2..] : [], new([UInt128.Zero]));
                Assert.InRange(run, 0, Math.Max(0, Math.Min(count, bound - place - 1)));
                Assert.All(rows.Skip(place + 1).Take(run), row => Assert.Equal(0, row.Key.Span[^1]));
                (place, passed) = (place + run, passed + run);
                Assert.True(cursor.Current.Span.SequenceEqual(rows[place].Key.Span[2..]));
            }

            foreach (var key in Enumerable.Range(0, 200).Select(_ => AnyKey()))
            {
                Assert.Equal(snapshot.TryGet(key, out _), IListsRows.TryGetPopular(snapshot, key, out _));
            }
        }
    }

    [Fact]
    public async Task A_cached_row_hides_no_later_write_and_no_row_of_another_store()
    {
        using ReplicaStore first = Open("first"), second = Open("second");
        await WriteAsync(first, 1, "old");
        await WriteAsync(second, 1, "other");

        Assert.Equal("old", ReadOften(first));
        Assert.NotEqual(0, memory.Rows.Bytes);
        Assert.Equal("other", ReadOften(second));
        Write(first, 2, "new");
        Assert.Equal("new", ReadOften(first));
        await first.FlushAsync();
        Assert.Equal("new", ReadOften(first));
        await WriteAsync(first, 3, value: null);
        Assert.Null(ReadOften(first));
    }

    [Fact]
    public async Task A_cached_row_that_is_too_long_for_a_reader_is_not_in_memory_for_it()
    {
        using var store = Open("store");
        await WriteAsync(store, 1, "eleven long");
        ReadOften(store);

        using var snapshot = store.SnapshotInMemory(rowBytesMax: 10)!;
        snapshot.TryGet("key"u8, out _);

        Assert.True(snapshot.IsIncomplete);
    }

    private static string? ReadOften(ReplicaStore store)
    {
        // An ordinary read brings the row's block into RocksDB's cache.
        using (var ordinary = store.Snapshot())
        {
            ordinary.TryGet("key"u8, out _);
        }

        return Assert.Single(Enumerable.Range(0, 4).Select(_ =>
        {
            using var snapshot = store.SnapshotInMemory(rowBytesMax: 100)!;
            var value = snapshot.TryGet("key"u8, out var row) ? Encoding.UTF8.GetString(row.Span) : null;
            Assert.False(snapshot.IsIncomplete);
            return value;
        }).Distinct());
    }

    private static Task WriteAsync(ReplicaStore store, long index, string? value)
    {
        Write(store, index, value);
        return store.FlushAsync();
    }

    private static void Write(ReplicaStore store, long index, string? value)
    {
        var batch = new StoreBatch(new LogPosition(new LogIndex(index), new Term(1)));
        if (value is null)
        {
            batch.Delete([.. "key"u8]);
        }
        else
        {
            batch.Put([.. "key"u8], Encoding.UTF8.GetBytes(value));
        }

        store.Write(batch);
    }

    private ReplicaStore Open(string name) => ReplicaStore.Open(
        Path.Combine(directory.Path, name), new OrderedStoreOptions { Memory = memory, Engine = () => StoreEngine.RocksDb });
}
