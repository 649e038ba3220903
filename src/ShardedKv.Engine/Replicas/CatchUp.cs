using ShardedKv.Engine.Drivers;

namespace ShardedKv.Engine.Replicas;

/// <summary>Finds out whether a replica has caught up, since it started, with what its group had committed. Until then
/// the group tolerates one failure fewer than it seems to, so a rolling restart must wait.</summary>
/// <remarks>The replica makes one forwarded linearizable read, and retries it if it is refused. The read is confirmed
/// once the store has reached the leader's commit index.</remarks>
internal sealed class CatchUp
{
    private bool isAsked;

    public bool IsDone { get; private set; }

    /// <summary>Call on each tick.</summary>
    /// <param name="knowsLeader">Whether a leader is known. Only the leader can say how far the group has
    /// committed.</param>
    /// <returns>The read to submit, or null if none is due.</returns>
    public StateRead? Next(bool knowsLeader)
    {
        if (IsDone || isAsked || !knowsLeader)
        {
            return null;
        }

        isAsked = true;
        return new Question();
    }

    public void Confirmed() => IsDone = true;

    public void Refused() => isAsked = false;

    internal sealed record Question() : StateRead(ReadMode.Forwarded);
}
