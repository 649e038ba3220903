using System.Collections.Concurrent;
using ShardedKv.Core.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Tests.Stores;

/// <summary>A store that has nothing to flush has no thread.</summary>
public abstract class IdleStoreTests(bool isRocksDb) : EngineTests(isRocksDb), IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly TemporaryDirectory directory = new();

    private string StorePath => Path.Combine(directory.Path, "store");

    public void Dispose()
    {
        directory.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void The_thread_ends_and_a_later_write_is_flushed_without_being_asked_for()
    {
        using var flushers = new BlockingCollection<Thread>();
        var soon = TimeSpan.FromMilliseconds(10);
        using var store = Open(StorePath, new OrderedStoreOptions { FlusherIdleMax = soon, MemtableAgeMax = soon });
        store.DurableAdvanced += _ => flushers.Add(Thread.CurrentThread);

        for (var index = 1; index <= 3; index++)
        {
            Write(store, index);

            Assert.True(flushers.TryTake(out var flusher, Patience));
            Assert.True(flusher.Join(Patience));
            Assert.Equal(index, store.Durable.Index.Value);
        }
    }

    [Fact]
    public async Task No_flush_and_no_close_is_missed_while_the_thread_is_ending()
    {
        var options = new OrderedStoreOptions { FlusherIdleMax = TimeSpan.Zero };
        for (var index = 1; index <= 50; index += 5)
        {
            using var store = Open(StorePath, options);
            Assert.Equal(index - 1, store.Durable.Index.Value);
            for (var next = index; next < index + 4; next++)
            {
                Write(store, next);
                await store.FlushAsync().WaitAsync(Patience);
            }

            Write(store, index + 4);
        }
    }

    private static void Write(SqliteOrderedStore store, long index)
    {
        var batch = new StoreBatch(new LogPosition(new LogIndex(index), new Term(1)));
        batch.Put([1], BitConverter.GetBytes(index));
        store.Write(batch);
    }

    public sealed class OnRocksDb() : IdleStoreTests(isRocksDb: true);

    public sealed class OnSqlite() : IdleStoreTests(isRocksDb: false);
}
