namespace ShardedKv.Engine.Transactions;

/// <summary>Where a transaction stands that has asked all its participants at once.</summary>
/// <remarks>Waiting for a lock out of the shards' order could deadlock, so none of these prepares waits. If one finds a
/// key locked, the others are released, and the transaction begins again in order. Waiting and its protection from
/// starvation thus stay in one place, and shards need no new rule, as wound-wait would.</remarks>
/// <param name="steps">The prepares, followed by the step that claims the transaction's id, if there is one.</param>
internal sealed class ParallelPrepares(int participants, int steps)
{
    private readonly HashSet<int> unanswered = [.. Enumerable.Range(0, steps)];
    private readonly SortedSet<int> prepared = [];

    public bool IsReleasing { get; private set; }

    public bool AreAnswered => unanswered.Count == 0;

    public bool AreAllPrepared => prepared.Count == participants;

    /// <summary>The places of the parts that hold locks.</summary>
    public IEnumerable<int> Prepared => prepared;

    /// <summary>The places of the parts whose prepare may still arrive.</summary>
    public IEnumerable<int> Uncertain => IsReleasing ? [] : unanswered.Where(place => place < participants).Order();

    /// <param name="isDone">False if the step found a key locked, and did nothing.</param>
    public void Answered(int place, bool isDone)
    {
        unanswered.Remove(place);
        if (IsReleasing)
        {
            prepared.Remove(place);
        }
        else if (isDone && place < participants)
        {
            prepared.Add(place);
        }
    }

    /// <summary>The next attempt waits for the releases, because it would find its own locks otherwise.</summary>
    public void BeginReleasing()
    {
        IsReleasing = true;
        unanswered.UnionWith(prepared);
    }
}
