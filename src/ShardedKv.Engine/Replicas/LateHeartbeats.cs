using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Makes a follower wait longer for a leader whose heartbeats have recently been late.</summary>
/// <remarks>
/// Under overload, heartbeats wait for a processor, for the garbage collector and behind large entries. An election
/// would not help, because the next leader would be just as late. So the follower's ticks count half or a third while
/// its leader is silent. That only delays an election, and so cannot affect safety. Times are milliseconds.
/// </remarks>
/// <param name="interval">The time between heartbeats.</param>
internal sealed class LateHeartbeats(long interval)
{
    /// <summary>How long a late heartbeat is remembered.</summary>
    public const long MemoryMilliseconds = 10_000;

    private Term? _term;
    private long _heardAt;
    private long _lateUntil = long.MinValue;
    private long _veryLateUntil = long.MinValue;
    private int _silentTicks;

    /// <summary>The leader of <paramref name="term"/> has sent entries or a heartbeat.</summary>
    public void Heard(Term term, MonotonicTime now)
    {
        var gap = term == _term ? now.Milliseconds - _heardAt : 0;
        _lateUntil = gap > 2 * interval ? now.Milliseconds + MemoryMilliseconds : _lateUntil;
        _veryLateUntil = gap > 4 * interval ? now.Milliseconds + MemoryMilliseconds : _veryLateUntil;
        (_term, _heardAt, _silentTicks) = (term, now.Milliseconds, 0);
    }

    /// <summary>The leader has said that it will be silent, so its next heartbeat is not late.</summary>
    public void Paused() => _term = null;

    public bool AreLate(MonotonicTime now) => now.Milliseconds < _lateUntil;

    /// <summary>Call once for each tick.</summary>
    /// <returns>True if a follower should leave this tick out.</returns>
    public bool SkipsTick(MonotonicTime now)
    {
        var slowdown = now.Milliseconds < _veryLateUntil ? 3 : now.Milliseconds < _lateUntil ? 2 : 1;
        return slowdown > 1 && now.Milliseconds - _heardAt > interval && ++_silentTicks % slowdown != 0;
    }
}
