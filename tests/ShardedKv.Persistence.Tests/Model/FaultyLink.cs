using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests.Model;

/// <summary>One member's way to the store. It refuses or delays some requests, and loses some answers.</summary>
internal sealed class FaultyLink(KvTestRegion store, int seed) : IKvStore, IStoreInternals
{
    private readonly Random _random = new(seed);
    private volatile bool _hasCrashed;
    private volatile bool _countsOnlyGate;
    private int _transactionsLeft = int.MaxValue;

    public bool HasCrashed => _hasCrashed;

    /// <summary>Nothing reaches the store after this, not even the release of a lock.</summary>
    public void Crash() => _hasCrashed = true;

    /// <summary>It crashes instead of sending the transaction after so many.</summary>
    /// <param name="atGate">Only the transactions count that write the gate, which are the steps of a large event.
    /// </param>
    public void CrashAfter(int transactions, bool atGate = false)
    {
        _countsOnlyGate = atGate;
        Volatile.Write(ref _transactionsLeft, transactions);
    }

    public Task<TimeBounds?> GetTimeAsync() => ((IStoreInternals)store).GetTimeAsync();

    public async Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        int draw;
        lock (_random)
        {
            draw = _random.Next(100);
        }

        // The thousands of reads of a large event would take too long otherwise.
        await Task.Delay(draw < 10 && !(request is Get && ModelShop.IsCounter(request.Key)) ? draw : 0, cancellation);
        if (request is Transaction transaction
            && (!_countsOnlyGate || transaction.Then.Any(write => write.Key.Span.EndsWith("}G"u8)))
            && Interlocked.Decrement(ref _transactionsLeft) < 0)
        {
            Crash();
        }

        if (_hasCrashed || draw == 10)
        {
            return new Unavailable("the link is down");
        }

        var reply = await store.AskAsync(request, deadline, cancellation);
        return request.IsWrite && draw is 11 or 12 ? new OutcomeUnknown("the answer was lost") : reply;
    }
}
