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
    private readonly TimeProvider _time;
    private readonly Task _renewals;
    private volatile Term _term;

    /// <param name="asked">A timestamp from just before the lock was asked for.</param>
    internal HeldLock(IKvStore store, AcquireLock request, LockHeld held, long asked, TimeProvider time)
    {
        _store = store;
        _request = request;
        _time = time;
        Token = held.Token;
        Lost = _lost.Token;

        // Where it has waited, the lock came to it at some time since. It is renewed at once, and then known by when it was asked for.
        var hasWaited = time.GetElapsedTime(asked) > request.For / 3;
        var lasts = (hasWaited ? held.ExpiresIn : request.For) - (request.For / 10);
        _term = new Term(hasWaited ? time.GetTimestamp() : asked, lasts);
        _renewals = RenewAsync(hasWaited);
    }

    /// <summary>Raised after each successful renewal. Handlers must not block or throw.</summary>
    internal event Action? Renewed;

    /// <summary>Set before <see cref="Lost"/> is cancelled, if the store has refused a renewal.</summary>
    internal bool WasTakenAway { get; private set; }

    /// <summary>Renews at the same instants as the process's other such locks, so that they share a write to the log.
    /// That suits a few locks that are held for long. Very many would come as a flood.</summary>
    internal bool RenewsWithOthers { get; set; }

    /// <summary>The fencing token, for <see cref="KvRequest.Holding"/>.</summary>
    public LockToken Token { get; }

    /// <summary>
    /// Cancelled when the lock is lost or about to be lost: when the store refuses a renewal, or when no renewal has
    /// succeeded and only a tenth of the lock's time to live is left. Disposing the lock does not cancel it.
    /// </summary>
    public CancellationToken Lost
    {
        get
        {
            // After the machine has slept, the caller may get here before the renewals do.
            if (Left <= TimeSpan.Zero && !_ends.IsCancellationRequested)
            {
                _ = _lost.CancelAsync();
            }

            return field;
        }
    }

    private TimeSpan Left => _term.LeftAt(_time);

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

    private async Task RenewAsync(bool isAtOnce)
    {
        CallSpans.EnterBackground();
        var pause = isAtOnce ? TimeSpan.Zero : _request.For / 3;
        while (true)
        {
            try
            {
                await PauseAsync(pause).ConfigureAwait(false);
                var (asked, within) = (_time.GetTimestamp(), Left);
                if (within <= TimeSpan.Zero || _lost.IsCancellationRequested)
                {
                    await _lost.CancelAsync().ConfigureAwait(false);
                    return;
                }

                switch (await _store.AskAsync(new RenewLock(_request.Key, _request.Holder, _request.For), within, _ends.Token).ConfigureAwait(false))
                {
                    case LockHeld:
                        // The lock's time runs from when it was asked for, so a slow renewal shortens the pause.
                        _term = new Term(asked, _request.For * 0.9);
                        pause = NextRenewalAfter(asked) - _time.GetElapsedTime(asked);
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

    private TimeSpan NextRenewalAfter(long asked)
    {
        var period = (_request.For / 3).Ticks;
        return TimeSpan.FromTicks(period - (RenewsWithOthers ? _time.GetElapsedTime(0, asked).Ticks % period : 0));
    }

    /// <summary>Ends early if the lock's time runs out, also by a sleep of the machine, which timers do not count.
    /// </summary>
    private async Task PauseAsync(TimeSpan pause)
    {
        _ends.Token.ThrowIfCancellationRequested();
        var began = _time.GetTimestamp();
        while (Math.Min((pause - _time.GetElapsedTime(began)).Ticks, Left.Ticks) is > 0 and var ticks)
        {
            var step = Math.Clamp(ticks, TimeSpan.TicksPerMillisecond, WakingTime.LookMax.Ticks);
            await Task.Delay(TimeSpan.FromTicks(step), _time, _ends.Token).ConfigureAwait(false);
        }
    }

    /// <summary>The lock is certain to last so long from that timestamp on.</summary>
    private sealed record Term(long Since, TimeSpan Lasts)
    {
        public TimeSpan LeftAt(TimeProvider time) => Lasts - time.GetElapsedTime(Since);
    }
}
#pragma warning restore RS0030
