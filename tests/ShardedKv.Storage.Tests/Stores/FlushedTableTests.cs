using System.Text;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Tests.Stores;

/// <summary>A busy store keeps the table that it flushed last.</summary>
public abstract class FlushedTableTests(bool isRocksDb) : EngineTests(isRocksDb), IDisposable
{
    private const int TableBytes = 10_000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly string Filling = new('x', TableBytes);

    private readonly TemporaryDirectory directory = new();
    private readonly SemaphoreSlim mayFlush = new(0);
    private readonly SemaphoreSlim flushed = new(0);
    private int waits;

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Its_rows_are_read_from_memory_until_the_store_is_idle()
    {
        var memory = new StoreMemory(1 << 20, 1 << 20);
        using var store = Open("busy", memory);
        await FlushWhileBusyAsync(store, ("key", "kept"));

        Assert.InRange(memory.MemtableBytes, TableBytes, 2 * TableBytes);
        using (var snapshot = store.Snapshot())
        {
            // A row from the disk would be a new copy each time.
            Assert.True(snapshot.TryGet("filling"u8, out var first));
            Assert.True(snapshot.TryGet("filling"u8, out var second));
            Assert.True(first.Span.Overlaps(second.Span));
        }

        await FlushAllAsync(store);
        Assert.Equal(0, memory.MemtableBytes);
        Assert.Equal("kept", Get(store, "key"));
    }

    [Fact]
    public async Task It_never_hides_a_newer_write()
    {
        using var store = Open("busy", new StoreMemory(1 << 20, 1 << 20));
        string[] keys = ["changed", "deleted", "range", "same"];
        await FlushWhileBusyAsync(store, [.. keys.Select(key => (key, "old"))]);

        var batch = NextBatch(store, ("changed", "new"));
        batch.Delete([.. "deleted"u8]);
        batch.DeleteRange([.. "r"u8], [.. "s"u8]);
        store.Write(batch);
        string?[] expected = ["new", null, null, "old"];
        Assert.Equal(expected, keys.Select(key => Get(store, key)));

        await FlushWhileBusyAsync(store);
        Assert.Equal(expected, keys.Select(key => Get(store, key)));

        await FlushAllAsync(store);
        Assert.Equal(expected, keys.Select(key => Get(store, key)));
    }

    [Fact]
    public async Task A_snapshot_lets_go_of_it_when_the_store_does()
    {
        using var store = Open("busy", new StoreMemory(1 << 20, 1 << 20));
        await FlushWhileBusyAsync(store, ("key", "old"));
        using var snapshot = store.Snapshot();
        Assert.True(snapshot.TryGet("filling"u8, out var kept));

        await FlushWhileBusyAsync(store, ("key", "new"));

        Assert.True(snapshot.TryGet("filling"u8, out var fromDisk));
        Assert.False(kept.Span.Overlaps(fromDisk.Span));
        Assert.Equal("old", StoreModel.Get(snapshot, "key"));
        await FlushAllAsync(store);
    }

    [Fact]
    public async Task Old_and_new_snapshots_agree_with_the_model_through_many_flushes()
    {
        var (random, model) = (new Random(42), new StoreModel());
        string[] keys = [.. Enumerable.Range(10, 30).Select(number => $"key-{number}")];
        using var store = Open("busy", new StoreMemory(1 << 20, 1 << 20));
        var snapshots = new Queue<(IStoreSnapshot Snapshot, LogPosition At)>();
        for (var round = 0; round < 40; round++)
        {
            for (var write = 0; write < 10; write++)
            {
                var value = random.Next(4) == 0 ? null : $"{round}.{write}";
                store.Write(model.Next(1, (keys[random.Next(keys.Length)], value)));
            }

            // The range goes last, because a write into it would freeze the table early.
            var first = random.Next(keys.Length - 3);
            store.Write(model.NextDeletingRange(1, keys[first], keys[first + 3]));
            snapshots.Enqueue((store.Snapshot(), model.Applied));
            store.Write(model.Next(1, ("filling", Filling)));
            store.Write(model.Next(1, ("next", "x")));
            mayFlush.Release();
            Assert.True(await flushed.WaitAsync(Patience));
            snapshots.Enqueue((store.Snapshot(), model.Applied));

            foreach (var (snapshot, at) in snapshots)
            {
                Assert.Equal(
                    keys.Select(key => model.At(at).GetValueOrDefault(Encoding.UTF8.GetBytes(key)))
                        .Select(value => value is null ? null : Encoding.UTF8.GetString(value)),
                    keys.Select(key => StoreModel.Get(snapshot, key)));
            }

            while (snapshots.Count > (round == 39 ? 0 : 3))
            {
                snapshots.Dequeue().Snapshot.Dispose();
            }
        }

        await FlushAllAsync(store);
    }

    [Fact]
    public async Task It_is_not_kept_when_half_of_the_nodes_memory_is_in_use()
    {
        var memory = new StoreMemory(2 * TableBytes, 1 << 20);
        using var store = Open("busy", memory);

        await FlushWhileBusyAsync(store);

        Assert.InRange(memory.MemtableBytes, 1, 1_000);
        await FlushAllAsync(store);
    }

    [Fact]
    public async Task It_is_released_before_a_writer_of_another_store_would_wait()
    {
        var memory = new StoreMemory(4 * TableBytes, 1 << 20);
        using var busy = Open("busy", memory);
        using var other = Open("other", memory);
        await FlushWhileBusyAsync(busy, ("key", "kept"));
        other.Write(NextBatch(other, ("large", new string('x', 3 * TableBytes))));
        Assert.InRange(memory.MemtableBytes, memory.MemtableBytesMax, long.MaxValue);

        try
        {
            await Task.Run(() => other.Write(NextBatch(other, ("small", "x")))).WaitAsync(Patience);
        }
        finally
        {
            mayFlush.Release(100);
        }

        Assert.Equal(0, waits);
        Assert.Equal("kept", Get(busy, "key"));
    }

    private static StoreBatch NextBatch(ReplicaStore store, params (string Key, string Value)[] rows)
    {
        var batch = new StoreBatch(new LogPosition(store.Applied.Index.Next(), new Term(1)));
        foreach (var (key, value) in rows)
        {
            batch.Put(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value));
        }

        return batch;
    }

    private static string? Get(ReplicaStore store, string key)
    {
        using var snapshot = store.Snapshot();
        return StoreModel.Get(snapshot, key);
    }

    /// <summary>Fills a table with the rows, and has it flushed while the next table already has a write.</summary>
    private async Task FlushWhileBusyAsync(ReplicaStore store, params (string Key, string Value)[] rows)
    {
        store.Write(NextBatch(store, [.. rows, ("filling", Filling)]));
        store.Write(NextBatch(store, ("next", "x")));
        mayFlush.Release();
        Assert.True(await flushed.WaitAsync(Patience));
    }

    private Task FlushAllAsync(ReplicaStore store)
    {
        mayFlush.Release(100);
        return store.FlushAsync().WaitAsync(Patience);
    }

    private ReplicaStore Open(string name, StoreMemory memory) => Open(directory.Of(name), new OrderedStoreOptions
    {
        MemtableBytesMax = TableBytes,
        MemtableAgeMax = TimeSpan.FromHours(1),
        Memory = memory,
        Probe = Update,
    });

    private void Update(FlushStep step)
    {
        switch (step)
        {
            case FlushStep.Committed:
                mayFlush.Wait(Patience);
                break;
            case FlushStep.Published:
                flushed.Release();
                break;
            case FlushStep.WriterWaits:
                Interlocked.Increment(ref waits);
                break;
        }
    }

    public sealed class OnRocksDb() : FlushedTableTests(isRocksDb: true);

    public sealed class OnSqlite() : FlushedTableTests(isRocksDb: false);
}
