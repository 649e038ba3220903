namespace ShardedKv.Backups;

/// <summary>When the next restore point is due.</summary>
/// <remarks>Time is divided into intervals that count from midnight UTC, and each gets one point. So the points do not
/// drift, and a node that takes over needs to know only the time of the newest one.</remarks>
internal sealed class BackupSchedule(TimeSpan interval)
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(5);

    private TimeSpan pause;
    private DateTimeOffset failedAt;

    /// <summary>The time of the newest point that is known; null if none is.</summary>
    public DateTimeOffset? Newest { get; private set; }

    /// <remarks>A clock that was set back ends the pause, and begins another interval.</remarks>
    public bool IsDue(DateTimeOffset now) =>
        (now < failedAt || now - failedAt >= pause) && !IsCovered(now, Newest);

    public bool IsCovered(DateTimeOffset now, DateTimeOffset? point) =>
        point?.UtcTicks / interval.Ticks == now.UtcTicks / interval.Ticks;

    public void Found(DateTimeOffset? newest) => Newest = newest;

    public void Succeeded(DateTimeOffset point) => (Newest, pause) = (point, TimeSpan.Zero);

    /// <returns>How long it is until the next attempt.</returns>
    public TimeSpan Failed(DateTimeOffset now)
    {
        failedAt = now;
        var doubled = Math.Clamp(2 * pause.Ticks, PauseMin.Ticks, PauseMax.Ticks);
        return pause = TimeSpan.FromTicks(Math.Min(doubled, interval.Ticks));
    }
}
