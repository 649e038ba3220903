namespace ShardedKv.Persistence.Writes;

/// <summary>Decides when a process sends its next round of writes.</summary>
/// <remarks>A round costs every replica a sync, some messages and several rows for each partition, however few writes
/// it has. If each partition went on as soon as it was answered, the actors would drift apart into many small rounds.
/// So a few writes wait for the many that are unanswered, as those of a group's leader do. A write that finds the
/// process nearly idle never waits, and none waits for a partition that is slow or far away.</remarks>
internal static class RoundPace
{
    /// <summary>Nothing waits for a request that takes longer, nor for the next one to its partition. A large
    /// round that meets a garbage collection must not count as slow, or the actors drift apart after each.</summary>
    public static readonly TimeSpan SlowAfter = TimeSpan.FromMilliseconds(50);

    /// <summary>From so many writes on, a round's own costs are small.</summary>
    private const int WorthARound = 256;

    private const int FewUnanswered = 2;
    private const int WaitingPerUnanswered = 4;

    /// <param name="waiting">The writes that the round would have.</param>
    /// <param name="unanswered">The writes in requests that are not slow.</param>
    public static bool IsDue(int waiting, int unanswered) =>
        waiting >= WorthARound || unanswered <= Math.Max(FewUnanswered, waiting / WaitingPerUnanswered);
}
