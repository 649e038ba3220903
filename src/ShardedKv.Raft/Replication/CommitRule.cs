using ShardedKv.Raft.Log;

namespace ShardedKv.Raft.Replication;

/// <summary>Decides how far a leader may advance its commit index (Raft §5.3, and §5.4.2 with figure 8).</summary>
internal static class CommitRule
{
    /// <param name="majorityMatch">The last index that is durable on a majority.</param>
    /// <returns>The new commit index, which may be unchanged. Entries of earlier terms commit only together with a
    /// later entry of <paramref name="term"/>.</returns>
    public static LogIndex Next(LogIndex commit, LogIndex majorityMatch, ReplicaLog log, Term term) =>
        majorityMatch > commit && log.TermAt(majorityMatch) == term ? majorityMatch : commit;
}
