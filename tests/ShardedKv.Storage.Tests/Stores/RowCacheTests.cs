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
    public void A_row_is_kept_at_its_second_miss_and_only_for_its_view_and_key()
    {
        var cache = new RowCache(1 << 20);

        cache.Offer(view: 1, "key"u8, hash: 7, "row"u8);
        Assert.False(cache.TryGet(view: 1, "key"u8, hash: 7, out _));
        cache.Offer(view: 1, "key"u8, hash: 7, "row"u8);

        Assert.True(cache.TryGet(view: 1, "key"u8, hash: 7, out var row));
        Assert.Equal("row"u8, row.Span);
        Assert.False(cache.TryGet(view: 2, "key"u8, hash: 7, out _));
        Assert.False(cache.TryGet(view: 1, "ke"u8, hash: 7, out _));
        Assert.False(cache.TryGet(view: 1, "keyr"u8, hash: 7, out _));
    }

    [Fact]
    public void A_row_that_was_kept_for_an_older_view_is_kept_again_at_its_first_miss()
    {
        var cache = new RowCache(1 << 20);
        cache.Offer(view: 1, "key"u8, hash: 7, "old"u8);
        cache.Offer(view: 1, "key"u8, hash: 7, "old"u8);
        var bytes = cache.Bytes;
        cache.Offer(view: 1, "other"u8, hash: 7 + (1 << 20), "row"u8);

        cache.Offer(view: 2, "key"u8, hash: 7, "new"u8);

        Assert.True(cache.TryGet(view: 2, "key"u8, hash: 7, out var row));
        Assert.Equal("new"u8, row.Span);
        Assert.Equal(bytes, cache.Bytes);
    }

    [Fact]
    public void Rows_that_fill_a_small_part_of_the_cache_do_not_push_each_other_out()
    {
        var (cache, random) = (new RowCache(16 << 20), new Random(1));
        (byte[] Key, int Hash)[] keys =
            [.. Enumerable.Range(0, 10_000).Select(number => (BitConverter.GetBytes(number), random.Next()))];

        foreach (var (key, hash) in keys.SelectMany(key => new[] { key, key }))
        {
            cache.Offer(view: 1, key, hash, new byte[256]);
        }

        Assert.InRange(keys.Count(key => !cache.TryGet(view: 1, key.Key, key.Hash, out _)), 0, 2);
    }

    [Fact]
    public void Threads_that_share_it_get_their_own_rows_and_it_stays_within_its_bound()
    {
        const int bytesMax = 64 * 1024;
        var (cache, hits) = (new RowCache(bytesMax), 0);

        Parallel.For(0, 4, view =>
        {
            var random = new Random(view);
            for (var read = 0; read < 100_000; read++)
            {
                var number = random.Next(100);
                var key = BitConverter.GetBytes(number);
                byte[] stored = [(byte)view, .. key, .. new byte[10 * number]];
                if (cache.TryGet(view, key, KeyHash.Of(key), out var row))
                {
                    Assert.True(row.Span.SequenceEqual(stored));
                    Interlocked.Increment(ref hits);
                }
                else
                {
                    cache.Offer(view, key, KeyHash.Of(key), stored);
                }
            }
        });

        Assert.InRange(hits, 10_000, 400_000);
        Assert.InRange(cache.Bytes, 1, bytesMax);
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
