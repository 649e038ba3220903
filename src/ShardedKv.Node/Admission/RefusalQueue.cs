using System.Diagnostics.CodeAnalysis;

namespace ShardedKv.Node.Admission;

/// <summary>Lets refusals take turns behind the node's other work.</summary>
/// <remarks>
/// Clients that retry at once come back as fast as they are refused. Hundreds of them would always be in the thread
/// pool's queue, and every step of an admitted request would wait behind them. Here they wait outside the pool, and one
/// at a time passes through its queue. While the pool keeps up, that takes microseconds.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "Its semaphore has no handle, and requests may outlive the listener.")]
internal sealed class RefusalQueue
{
    private readonly SemaphoreSlim _turn = new(1);

    /// <param name="waitMax">After this time the refusal goes ahead without a turn.</param>
    public async Task WaitAsync(TimeSpan waitMax)
    {
        if (waitMax > TimeSpan.Zero && await _turn.WaitAsync(waitMax).ConfigureAwait(false))
        {
            await Task.Yield();
            _turn.Release();
        }
    }
}
