using ShardedKv.Persistence.Access;

namespace ShardedKv.Persistence.Tests;

public sealed class LargeReadsTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_read_waits_for_its_turn_and_gets_it_even_if_the_one_before_fails()
    {
        using var reads = new LargeReads(1, Timeout.InfiniteTimeSpan);
        var first = new TaskCompletionSource<int>();
        var (failing, second) = (reads.RunAsync(() => first.Task), reads.RunAsync(() => Task.FromResult(2)));
        Assert.False(second.IsCompleted);

        first.SetException(new KvPersistenceException("The shard is unavailable."));

        await Assert.ThrowsAsync<KvPersistenceException>(() => failing);
        Assert.Equal(2, await second.WaitAsync(Patience));
    }

    [Fact]
    public async Task A_read_that_waits_for_its_shard_gives_up_its_turn_and_still_ends()
    {
        using var reads = new LargeReads(1, TimeSpan.FromMilliseconds(10));
        var first = new TaskCompletionSource<int>();
        var stuck = reads.RunAsync(() => first.Task);

        Assert.Equal(2, await reads.RunAsync(() => Task.FromResult(2)).WaitAsync(Patience));

        first.SetResult(1);
        Assert.Equal(1, await stuck);
    }
}
