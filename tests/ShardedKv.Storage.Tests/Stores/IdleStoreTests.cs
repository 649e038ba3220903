using System.Collections.Concurrent;
using ShardedKv.Engine.Store;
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

    [Fact]
    public async Task A_flush_waits_while_no_thread_can_start_and_is_done_when_one_can()
    {
        var threads = new ScarceThreads();
        using var store = Open(StorePath, threads.Options);
        threads.RunOut();

        Write(store, 1);
        var flushed = store.FlushAsync();
        Assert.True(SpinWait.SpinUntil(() => threads.Refusals > 1, Patience));
        Assert.False(flushed.IsCompleted);
        threads.AreShort = false;

        await flushed.WaitAsync(Patience);
        Assert.Equal(1, store.Durable.Index.Value);
    }

    [Fact]
    public void A_store_is_flushed_and_closed_while_no_thread_can_start()
    {
        var threads = new ScarceThreads();
        using (var store = Open(StorePath, threads.Options))
        {
            threads.RunOut();
            Write(store, 1);
        }

        using var again = Open(StorePath, new OrderedStoreOptions());
        Assert.NotEqual(0, threads.Refusals);
        Assert.Equal(1, again.Durable.Index.Value);
    }

    private static void Write(ReplicaStore store, long index)
    {
        var batch = new StoreBatch(new LogPosition(new LogIndex(index), new Term(1)));
        batch.Put([1], BitConverter.GetBytes(index));
        store.Write(batch);
    }

    private sealed class ScarceThreads
    {
        private Thread? last;
        private int refusals;
        private volatile bool areShort;

        public bool AreShort
        {
            set => areShort = value;
        }

        public int Refusals => Volatile.Read(ref refusals);

        public OrderedStoreOptions Options => new() { FlusherIdleMax = TimeSpan.Zero, StartThread = Start };

        /// <summary>Waits until the flusher has parked, and refuses its next thread.</summary>
        public void RunOut()
        {
            areShort = true;
            Assert.True(last!.Join(Patience));
        }

        private void Start(Thread thread)
        {
            if (areShort)
            {
                Interlocked.Increment(ref refusals);
#pragma warning disable CA2201 // The runtime throws this when it cannot start a thread.
                throw new OutOfMemoryException();
#pragma warning restore CA2201
            }

            last = thread;
            thread.Start();
        }
    }

    public sealed class OnRocksDb() : IdleStoreTests(isRocksDb: true);

    public sealed class OnSqlite() : IdleStoreTests(isRocksDb: false);
}
