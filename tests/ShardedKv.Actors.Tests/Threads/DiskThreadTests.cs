using System.Collections.Concurrent;
using Akka.Dispatch;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Storage.Sqlite.Vfs;

namespace ShardedKv.Actors.Tests.Threads;

/// <summary>A disk that hangs holds whoever touches it. The process's thread pool carries ticks, remoting and HTTP.</summary>
public sealed class DiskThreadTests
{
    /// <summary>As when a store is closed while a shard is read from it. Unhandled, it ends the process.</summary>
    [Fact]
    public async Task Work_that_fails_there_ends_alone()
    {
        await using var cluster = new TestCluster(1, groups: 1);
        cluster.Start(0);
        var onDisk = DiskThreads.Of(cluster.System(0));
        var next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        onDisk(() => throw new ObjectDisposedException("store"));
        onDisk(() => throw new InvalidOperationException("a mistake"));
        onDisk(next.SetResult);

        await next.Task.WaitAsync(TestCluster.Patience);
    }

    [Fact]
    public async Task Work_that_comes_while_no_thread_can_start_is_done_once_one_can()
    {
        var refusals = 2;
        var service = new DiskExecutor.Service("disk", 2, thread =>
        {
            _ = refusals-- > 0 ? throw new InsufficientMemoryException() : 0;
            thread.Start();
        });
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        service.Execute(new ActionRunnable(done.SetResult));

        await done.Task.WaitAsync(TestCluster.Patience);
        service.Shutdown();
    }

    [Fact]
    public async Task Work_that_blocks_never_keeps_other_work_from_a_free_thread()
    {
        const int Threads = 6;
        var service = new DiskExecutor.Service("disk", Threads, thread => thread.Start());
        for (var round = 0; round < 200; round++)
        {
            var (allRun, running) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), 0);
            for (var i = 0; i < Threads; i++)
            {
                service.Execute(new ActionRunnable(() =>
                {
                    _ = Interlocked.Increment(ref running) == Threads && allRun.TrySetResult();
                    allRun.Task.Wait(TestCluster.Patience);
                }));
            }

            await allRun.Task.WaitAsync(TestCluster.Patience);
        }

        service.Shutdown();
    }

    [Fact]
    public async Task The_threads_stay_while_no_replica_uses_them()
    {
        await using var cluster = new TestCluster(
            3, groups: 1, "disk-dispatcher { thread-count = 1, shutdown-timeout = 10ms }");

        // Alone, the node cannot begin the cluster, and so it has no replica.
        cluster.Start(0);
        await cluster.System(0).ActorSelection("/system/sharded-kv").ResolveOne(TestCluster.Patience);
        var first = await DiskThreadAsync();
        await Task.Delay(TimeSpan.FromMilliseconds(300));

        Assert.Same(first, await DiskThreadAsync());

        Task<Thread> DiskThreadAsync()
        {
            var thread = new TaskCompletionSource<Thread>(TaskCreationOptions.RunContinuationsAsynchronously);
            DiskThreads.Of(cluster.System(0))(() => thread.SetResult(Thread.CurrentThread));
            return thread.Task.WaitAsync(TestCluster.Patience);
        }
    }

    [Fact]
    public async Task No_thread_of_the_pool_waits_for_a_stores_file()
    {
        // Both engines are called from the same threads, and only SQLite's calls can be watched.
        await using var cluster = new TestCluster(1, groups: 1, "store.engine = sqlite");
        var touches = new ConcurrentQueue<(FileOperation Operation, bool IsPool)>();
        using var meta = Watch("g0-r1");
        using var group = Watch("g1-r2");
        cluster.Start(0);
        await cluster.ServingAsync(0);
        Assert.IsType<Done>(await cluster.AskUntilDoneAsync(0, new Put(Key.FromText("k"), "v"u8.ToArray())));
        await cluster.StopAsync(0);

        // The second time the value comes from the file.
        cluster.Start(0);
        await cluster.ServingAsync(0);
        Assert.IsType<Found>(await cluster.AskUntilDoneAsync(0, new Get(Key.FromText("k"))));
        await cluster.StopAsync(0);

        Assert.Equal([FileOperation.Read, FileOperation.Write, FileOperation.Sync], touches.Select(touch => touch.Operation).Distinct().Order());
        Assert.DoesNotContain(touches, touch => touch.IsPool);

        FileFaults Watch(string replica)
        {
            var faults = FileFaults.Of(Path.Combine(cluster.DirectoryOf(0), "stores", replica, "store.db"));
            faults.Answer = operation =>
            {
                touches.Enqueue((operation, Thread.CurrentThread.IsThreadPoolThread));
                return 0;
            };
            return faults;
        }
    }
}
