using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Tests.Typed;

public sealed class CancelledCommitTests
{
    [Fact]
    public async Task Later_transactions_on_its_keys_wait_until_the_store_has_answered_it()
    {
        var (store, key) = (new SlowStore(), $"{Guid.NewGuid()}");
        using var cancellation = new CancellationTokenSource();
        var cancelled = store.TransactAsync(CountAsync, cancellation.Token);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);

        var later = store.TransactAsync(CountAsync);
        var commitsMeanwhile = store.Commits;
        store.Answer.SetResult(new TransactionDone(null, []));
        await later;

        Assert.Equal((1, 2), (commitsMeanwhile, store.Commits));

        async Task CountAsync(KvTransaction transaction) =>
            transaction.Put(key, await transaction.GetAsync<int>(key) + 1);
    }

    private sealed class SlowStore : IKvStore
    {
        public TaskCompletionSource<KvReply> Answer { get; } = new();

        public int Commits { get; private set; }

        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
        {
            Commits += request is Transaction ? 1 : 0;
            return request is Transaction ? Answer.Task : Task.FromResult<KvReply>(new NotFound());
        }
    }
}
