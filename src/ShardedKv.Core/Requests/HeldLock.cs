namespace ShardedKv.Core.Requests;

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
/// <summary>An acquired lock that is renewed in the background. Dispose it to release the lock.</summary>
/// <remarks>
/// A paused process can lose its lock and notice too late. Pass <see cref="Token"/> as <see cref="KvRequest.Holding"/>
/// in the requests that the lock protects, and stop working when <see cref="Lost"/> is cancelled.
/// </remarks>
public sealed class HeldLock : IAsyncDisposable
{
    private readonly CancellationTokenSource _lost = new();
    private readonly CancellationTokenSource _ends = new();
    private readonly IKvStore _store;
    private readonly AcquireLock _request;
    private readonly Task _renewals;

    /// <param name="asked">A timestamp from just before the lock was asked for.</param>
    internal HeldLock(IKvStore store, AcquireLock request, LockHeld held, long asked, TimeProvider time)
    {
        _store = store;
        _request = request;
        Token = held.Token;
        Lost = _lost.Token;

        // Where it has waited, the lock came to it at some time since. It is renewed at once, and then known by when it was asked for.
        var hasWaited = time.GetElapsedTime(asked) > request.For / 3;
        _renewals = RenewAsync(time, hasWaited ? time.GetTimestamp() : asked, hasWaited ? held.ExpiresIn : request.For, hasWaited);
    }

    /// <summary>Raised after each successful renewal. Handlers must not block or throw.</summary>
    internal event Action? Renewed;

    /// <summary>Set before <see cref="Lost"/> is cancelled, if the store has refused a renewal.</summary>
    internal bool WasTakenAway { get; private set; }

    /// <summary>The fencing token, for <see cref="KvRequest.Holding"/>.</summary>
    public LockToken Token { get; }

    /// <summary>
    /// Cancelled when the lock is lost or about to be lost: when the store refuses a renewal, or when no renewal has
    /// succeeded and only a tenth of the lock's time to live is left. Disposing the lock does not cancel it.
    /// </summary>
    public CancellationToken Lost { get; }

    /// <summary>
    /// Stops the renewals and releases the lock. If the store does not answer within 5 seconds, the lock is left to
    /// expire.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (_ends.IsCancellationRequested)
        {
            return;
        }

        await _ends.CancelAsync().ConfigureAwait(false);
        await _renewals.ConfigureAwait(false);
        await KvStoreLocks.ReleaseAsync(_store, _request).ConfigureAwait(false);
        _ends.Dispose();
        _lost.Dispose();
    }

    /// <param name="since">The lock lasts from then on, or longer.</param>
    private async Task RenewAsync(TimeProvider time, long since, TimeSpan lasts, bool isAtOnce)
    {
        lasts -= _request.For / 10;
        var pause = isAtOnce ? TimeSpan.Zero : _request.For / 3;
        while (true)
        {
            var left = lasts - time.GetElapsedTime(since);
            if (left <= TimeSpan.Zero)
            {
                await _lost.CancelAsync().ConfigureAwait(false);
                return;
            }

            try
            {
                await Task.Delay(pause < left ? pause : left, time, _ends.Token).ConfigureAwait(false);
                var (asked, within) = (time.GetTimestamp(), lasts - time.GetElapsedTime(since));
                if (within <= TimeSpan.Zero)
                {
                    continue;
                }

                switch (await _store.AskAsync(new RenewLock(_request.Key, _request.Holder, _request.For), within, _ends.Token).ConfigureAwait(false))
                {
                    case LockHeld:
                        // The lock's time runs from when it was asked for, so a slow renewal shortens the pause.
                        (since, lasts) = (asked, _request.For * 0.9);
                        pause = TimeSpan.FromTicks(Math.Max(0, ((_request.For / 3) - time.GetElapsedTime(asked)).Ticks));
                        Renewed?.Invoke();
                        break;
                    case { MaySendAgain: true }:
                        pause = _request.For / 30;
                        break;
                    case var refusal:
                        WasTakenAway = refusal is LockLost;
                        await _lost.CancelAsync().ConfigureAwait(false);
                        return;
                }
            }
            catch (OperationCanceledException) when (_ends.IsCancellationRequested)
            {
                return;
            }
            catch (ObjectDisposedException)
            {
                // The store of a program that ends.
                await _lost.CancelAsync().ConfigureAwait(false);
                return;
            }
        }
    }
}
#pragma warning restore RS0030
