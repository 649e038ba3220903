using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Tests;

public sealed class LargeReadsTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly JournalKeys Keys = new("default", 2);

    private readonly TaskCompletionSource<KvReply> _shard = new();

    private StoreCalls Calls => new(new HeldStore(_shard.Task), Patience, default);

    [Fact]
    public async Task A_read_waits_for_its_turn_and_gets_it_even_if_the_one_before_fails()
    {
        using var reads = new LargeReads(1, Timeout.InfiniteTimeSpan);
        var first = new TaskCompletionSource<int>();
        var failing = reads.RunAsync(Calls, Keys.Partitions[0], () => first.Task);
        var second = reads.RunAsync(Calls, Keys.Partitions[0], () => Task.FromResult(2));
        Assert.False(second.IsCompleted);

        first.SetException(new KvPersistenceException("The shard is unavailable."));

        await Assert.ThrowsAsync<KvPersistenceException>(() => failing);
        Assert.Equal(2, await second.WaitAsync(Patience));
    }

    [Fact]
    public async Task A_read_that_waits_for_its_shard_gives_up_its_turn_and_those_behind_it_take_none()
    {
        using var reads = new LargeReads(1, TimeSpan.FromMilliseconds(10));
        var first = new TaskCompletionSource<int>();
        var stuck = reads.RunAsync(Calls, Keys.Partitions[0], () => first.Task);
        var behind = reads.RunAsync(Calls, Keys.Partitions[0], () => Task.FromResult(3));

        Assert.Equal(2, await reads.RunAsync(Calls, Keys.Partitions[1], () => Task.FromResult(2)).WaitAsync(Patience));

        Assert.False(behind.IsCompleted);
        first.SetResult(1);
        _shard.SetResult(new NotFound());
        Assert.Equal((1, 3), (await stuck, await behind.WaitAsync(Patience)));
    }

    private sealed class HeldStore(Task<KvReply> reply) : IKvStore
    {
        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) => reply;
    }
}
