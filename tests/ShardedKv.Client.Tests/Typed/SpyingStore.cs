using System.Collections.Concurrent;
using ShardedKv.Core.Requests;

namespace ShardedKv.Client.Tests.Typed;

/// <summary>Records the requests to a store, and can answer them instead.</summary>
internal sealed class SpyingStore(IKvStore store) : IKvStore
{
    public ConcurrentQueue<KvRequest> Requests { get; } = [];

    /// <summary>Returns null to let the store answer.</summary>
    public Func<KvRequest, Task<KvReply>?> Instead { get; set; } = _ => null;

    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        Requests.Enqueue(request);
        return Instead(request)?.WaitAsync(cancellation) ?? store.AskAsync(request, deadline, cancellation);
    }
}
