using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests.Model;

/// <summary>One member's way to the store. It refuses or delays some requests, and loses some answers.</summary>
internal sealed class FaultyLink(KvTestRegion store, int seed) : IKvStore, IStoreInternals
{
    private readonly Random _random = new(seed);
    private volatile bool _hasCrashed;

    /// <summary>Nothing reaches the store after this, not even the release of a lock.</summary>
    public void Crash() => _hasCrashed = true;

    public Task<TimeBounds?> GetTimeAsync() => ((IStoreInternals)store).GetTimeAsync();

    public async Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        int draw;
        lock (_random)
        {
            draw = _random.Next(100);
        }

        await Task.Delay(draw < 10 ? draw : 0, cancellation);
        if (_hasCrashed || draw == 10)
        {
            return new Unavailable("the link is down");
        }

        var reply = await store.AskAsync(request, deadline, cancellation);
        return request.IsWrite && draw is 11 or 12 ? new OutcomeUnknown("the answer was lost") : reply;
    }
}
