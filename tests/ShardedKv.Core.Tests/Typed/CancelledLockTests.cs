using System.Threading.Channels;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Tests.Typed;

public sealed class CancelledLockTests
{
    [Fact]
    public async Task A_cancelled_wait_is_released_at_once_and_again_when_its_request_has_ended()
    {
        var store = new WaitingStore();
        using var cancellation = new CancellationTokenSource();
        var waiting = store.LockAsync("job", cancellation.Token);

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        Assert.True(store.Releases.Reader.TryRead(out var first));
        Assert.Equal(0, store.Releases.Reader.Count);

        store.Acquisition.SetResult(new OutcomeUnknown("the lock may have been granted"));
        Assert.Equal(first, await store.Releases.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30)));
    }

    /// <summary>Like a region, it goes on with a request whose caller has cancelled.</summary>
    private sealed class WaitingStore : IKvStore
    {
        public TaskCompletionSource<KvReply> Acquisition { get; } = new();

        public Channel<KvRequest> Releases { get; } = Channel.CreateUnbounded<KvRequest>();

        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) =>
            request is ReleaseLock && Releases.Writer.TryWrite(request)
                ? Task.FromResult<KvReply>(new Unavailable("no leader"))
                : Acquisition.Task.WaitAsync(cancellation);
    }
}
