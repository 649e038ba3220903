using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Estimates each shard's time, which a region needs to open sessions. The estimate is the time that the shard
/// last reported plus the time that has passed here since.</summary>
/// <remarks>No clock of this machine is compared with another machine's. A command names an instant that the shard
/// itself can judge, so a delayed copy is refused once its session has expired, however long the delay. If a command
/// carried its session's age instead, a delayed copy would still look young.</remarks>
/// <param name="ageMax">Older reports are not used. The shard's time may have stood still since, and a session must not
/// open so far in the shard's future that it is refused now and accepted later.</param>
internal sealed class ShardTimes(TimeSpan ageMax)
{
    private readonly Dictionary<ShardId, (LogTime Told, MonotonicTime At)> _times = [];

    public void Learn(ShardId shard, LogTime told, MonotonicTime now) => _times[shard] = (told, now);

    /// <returns><see cref="SessionStamp.Unknown"/> if the shard has not reported its time recently.</returns>
    public LogTime Of(ShardId shard, MonotonicTime now) =>
        _times.TryGetValue(shard, out var known) && now.Milliseconds - known.At.Milliseconds <= ageMax.TotalMilliseconds
            ? known.Told.After(now.Milliseconds - known.At.Milliseconds)
            : SessionStamp.Unknown;
}
