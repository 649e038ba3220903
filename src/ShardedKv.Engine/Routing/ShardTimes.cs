using ShardedKv.Core.Keys;
using ShardedKv.Core.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>What a region knows of the shards' times, by which it opens sessions: what each shard has said last, and the time that has passed here since.</summary>
/// <remarks>So no clock of this machine is compared with another's, and a command names a moment that the shard itself can judge: a copy of it that is
/// delayed for however long is refused once its session is over. An age in its place would be young again with every delay.</remarks>
/// <param name="ageMax">What was heard longer ago is not gone by: the shard's group may have stood still since, and a session must not open so far in its future that it is
/// refused now and taken later.</param>
internal sealed class ShardTimes(TimeSpan ageMax)
{
    private readonly Dictionary<ShardId, (LogTime Told, MonotonicTime At)> _times = [];

    public void Learn(ShardId shard, LogTime told, MonotonicTime now) => _times[shard] = (told, now);

    /// <returns><see cref="SessionStamp.Unknown"/> where the shard has to say it first.</returns>
    public LogTime Of(ShardId shard, MonotonicTime now) =>
        _times.TryGetValue(shard, out var known) && now.Milliseconds - known.At.Milliseconds <= ageMax.TotalMilliseconds
            ? known.Told.After(now.Milliseconds - known.At.Milliseconds)
            : SessionStamp.Unknown;
}
