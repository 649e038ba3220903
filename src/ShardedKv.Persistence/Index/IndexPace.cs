using ShardedKv.Core.Keys;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Index;

/// <summary>Decides how long the index rests between two updates.</summary>
/// <remarks>An update costs about as much as several writes of events. So it is done often only while a query has shown
/// its <see cref="IndexInterest"/>.</remarks>
/// <param name="wanted">The time between updates while a query waits.</param>
/// <param name="unwanted">The time between updates otherwise, if that is longer.</param>
internal sealed class IndexPace(StoreCalls store, IndexKeys keys, TimeSpan wanted, TimeSpan unwanted)
{
    /// <summary>A query that still waits shows its interest again within half of this time.</summary>
    private const long InterestMilliseconds = 30_000;

    private long _wantedUntil = long.MinValue;
    private volatile TaskCompletionSource? _resting;

    /// <summary>Listens for queries until it is cancelled or fails.</summary>
    public async Task ListenAsync()
    {
        var written = new ChangeSignal(store, KeyRange.Only(keys.Wanted));
        await written.WaitAsync().ConfigureAwait(false);
        if (await store.GetAsync(keys.Wanted).ConfigureAwait(false) is null)
        {
            await written.WaitAsync().ConfigureAwait(false);
        }

        while (true)
        {
            Interlocked.Exchange(ref _wantedUntil, Environment.TickCount64 + InterestMilliseconds);
            _resting?.TrySetResult();
            await written.WaitAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Call it when an update begins. It completes when the next one may begin.</summary>
    public async Task RestAsync()
    {
        await Task.Delay(wanted, store.Cancellation).ConfigureAwait(false);
        var resting = _resting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (unwanted > wanted && Environment.TickCount64 >= Interlocked.Read(ref _wantedUntil))
        {
            await Task.WhenAny(resting.Task, Task.Delay(unwanted - wanted, store.Cancellation)).ConfigureAwait(false);
        }
    }
}
