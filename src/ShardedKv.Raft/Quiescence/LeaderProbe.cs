namespace ShardedKv.Raft.Quiescence;

/// <summary>Schedules the messages with which a follower asks whether its leader is alive.</summary>
/// <remarks>
/// A sleeping leader sends no heartbeats, so its silence proves nothing. A follower that wakes for any reason other
/// than a message from its leader must therefore ask. It repeats the probe at each heartbeat interval until it hears
/// from the leader, learns of another one, or reaches its election timeout. A read-only learner also probes after it
/// has missed two heartbeats.
/// </remarks>
internal sealed class LeaderProbe(int repeatTicks)
{
    private bool _isActive;
    private int _ticks;

    /// <summary>Whether a probe should be sent now.</summary>
    public bool IsDue { get; private set; }

    public void Begin()
    {
        _isActive = true;
        _ticks = 0;
        IsDue = true;
    }

    public void End()
    {
        _isActive = false;
        IsDue = false;
    }

    public void Tick() => IsDue |= _isActive && ++_ticks % repeatTicks == 0;

    public void MarkSent() => IsDue = false;
}
