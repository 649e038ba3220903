using ShardedKv.Raft.Leases;

namespace ShardedKv.Raft.Elections;

/// <summary>
/// Remembers when this replica last heard from a leader. For the shortest election timeout after that, the replica
/// refuses to help elect another. A replica that was cut off therefore cannot disrupt the group (thesis §4.2.3), and
/// the leader can base its lease on this promise (thesis §6.4.1).
/// </summary>
/// <remarks>
/// The period is counted in ticks. With leases it is also measured in monotonic time, and both must have passed, so
/// that neither a burst of ticks nor a jump of the clock can end it early. Only ticks carry the time, so the
/// measurement starts at the first tick after the leader's message.
/// </remarks>
internal sealed class LeaderContact(int ticksMin, LeaseOptions? lease)
{
    private long? _heardTick;
    private MonotonicTime? _heardAt;
    private bool _awaitsTick;

    public void Heard(long tick)
    {
        _heardTick = tick;
        _awaitsTick = lease is not null;
    }

    public void Ticked(MonotonicTime now)
    {
        if (_awaitsTick)
        {
            _awaitsTick = false;
            _heardAt = now;
        }
    }

    /// <returns>The ticks since the last contact, or null if no leader was heard or the leader is suspected.</returns>
    public long? SilentTicks(long tick) => tick - _heardTick;

    /// <summary>
    /// Call when the leader may have failed. It ends the period that is counted in ticks, but the promise for the
    /// leader's lease stays in force.
    /// </summary>
    public void Suspect() => _heardTick = null;

    /// <summary>Whether this replica must still refuse to help elect another leader.</summary>
    /// <remarks>
    /// With leases the period is one tick longer, because the first tick may come right after the leader's message.
    /// </remarks>
    public bool Protects(long tick, MonotonicTime now) =>
        (_heardTick is { } heard && tick - heard < (lease is null ? ticksMin : ticksMin + 1))
        || _awaitsTick
        || (lease is not null && _heardAt is { } at && now.Milliseconds - at.Milliseconds < lease.PromiseMilliseconds);
}
