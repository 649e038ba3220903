using ShardedKv.Core.Life;

namespace ShardedKv.Engine.Replicas;

/// <summary>Whether a replica has come, since this life began, to what its group had committed. Before that its group has one replica less to lose than it seems, and whoever restarts
/// nodes one after the other has to wait.</summary>
internal sealed class CatchUp
{
    private bool isAsked;

    public bool IsDone { get; private set; }

    /// <summary>On each tick.</summary>
    /// <param name="knowsLeader">Whom to ask: the leader's answer alone says how far the group is.</param>
    /// <returns>Null: nothing is to be asked now.</returns>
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
