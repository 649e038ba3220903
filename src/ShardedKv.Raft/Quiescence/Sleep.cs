namespace ShardedKv.Raft.Quiescence;

/// <summary>
/// Records whether a replica is asleep, and for how many ticks. A sleeping replica sends no regular heartbeats, and its
/// election timeout does not run.
/// </summary>
/// <remarks>
/// A request from another replica, a proposal or a read wakes the replica, and so does a report that a node it depends
/// on may have failed. As a last resort, a follower that still receives ticks wakes after <paramref name="wakeTicks"/>
/// of them and asks whether its leader is alive. That costs a group of three about ten messages. It never happens if
/// the caller stops ticking sleeping replicas.
/// </remarks>
internal sealed class Sleep(int wakeTicks)
{
    private int _ticks;

    public bool IsAsleep { get; private set; }

    public void Begin()
    {
        IsAsleep = true;
        _ticks = 0;
    }

    /// <returns>False if the replica was already awake.</returns>
    public bool End()
    {
        var was = IsAsleep;
        IsAsleep = false;
        return was;
    }

    /// <returns>True once a follower has slept long enough that it should wake and check on its leader.</returns>
    public bool Tick() => ++_ticks >= wakeTicks;
}
