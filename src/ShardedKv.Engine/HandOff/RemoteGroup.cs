namespace ShardedKv.Engine.HandOff;

/// <summary>Chooses which replica of another group receives this group's requests. It stays with one replica until that
/// replica times out or says that it is not the leader, and then tries the next, round-robin.</summary>
internal sealed class RemoteGroup
{
    /// <summary>The round-robin counter that selects the replica. See <c>AskGroup.ReplicaCounter</c>.</summary>
    public int ReplicaCounter { get; private set; }

    /// <summary>False from a timeout or a not-the-leader refusal until the group next gives another answer.</summary>
    public bool IsResponsive { get; private set; } = true;

    /// <summary>How much the copies slow the group's clients down, as of its last piece of rows.</summary>
    public Slowdown Slowdown { get; set; } = Slowdown.NoClients;

    public CopyDistance Distance { get; } = new();

    public void Answered() => IsResponsive = true;

    /// <summary>Moves on to the next replica, because the one selected by <paramref name="turn"/> is not the leader or
    /// has timed out. Several requests can fail at the same replica, and only the first advances the counter. Otherwise
    /// the counter could skip the leader every time.</summary>
    public void SkipReplica(int turn)
    {
        if (turn == ReplicaCounter)
        {
            ReplicaCounter = (ReplicaCounter + 1) & int.MaxValue;
            IsResponsive = false;
            Distance.MeasureAgain();
        }
    }
}
