using Akka.Coordination;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cluster.Leases;

/// <summary>The time for which a <see cref="LockLease"/> is held, from one acquisition to its release or loss.
/// Thread-safe.</summary>
/// <param name="asked">A timestamp from just before the lock was asked for.</param>
internal sealed class HeldLease(LeaseSettings settings, RenewLock renewal, long asked, Action<Exception>? lost)
{
    /// <summary>The holder gives up after this share of the lock's time, which leaves it the rest to stop in.</summary>
    private const double ValidShare = 0.8;

    private long _since = asked;
    private volatile bool _isOver;
    private volatile bool _isRefused;
    private volatile bool _isRenewing;

    public RenewLock Renewal => renewal;

    public string Name => settings.LeaseName;

    public Action<Exception>? Lost => lost;

    public bool IsHeld => !_isOver && !_isRefused && Left > TimeSpan.Zero;

    public TimeSpan Left => (renewal.For * ValidShare) - WakingTime.Best.GetElapsedTime(Volatile.Read(ref _since));

    /// <summary>Renewals are due when the clock passes a multiple of the interval, so those of all leases leave
    /// together, and share log entries.</summary>
    public bool IsDue => !_isRenewing && PeriodOf(WakingTime.Best.GetTimestamp()) > PeriodOf(Volatile.Read(ref _since));

    /// <returns>False if it had ended before.</returns>
    public bool End() => !Interlocked.Exchange(ref _isOver, true);

    public void Renewing() => _isRenewing = true;

    public void Renewed(long askedAt, KvReply reply)
    {
        // A lease that was reported as not held must not come back by itself.
        if (reply is LockHeld && IsHeld)
        {
            Volatile.Write(ref _since, askedAt);
        }

        _isRefused |= reply is not (LockHeld or { MaySendAgain: true });
        _isRenewing = false;
    }

    private long PeriodOf(long timestamp) =>
        WakingTime.Best.GetElapsedTime(0, timestamp).Ticks
        / Math.Max(1, settings.TimeoutSettings.HeartbeatInterval.Ticks);
}
