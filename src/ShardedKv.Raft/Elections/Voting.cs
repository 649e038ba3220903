using ShardedKv.Raft.Messages;

namespace ShardedKv.Raft.Elections;

/// <summary>
/// Decides whether to grant a vote: a replica votes once per term (Raft §5.2), and only for a candidate whose log is at
/// least as up to date as its own (§5.4.1).
/// </summary>
internal static class Voting
{
    /// <summary>
    /// Whether to grant the request. If the request has a newer term, the caller must already have adopted it (§5.1).
    /// </summary>
    public static bool Grants(HardState state, LogPosition lastLog, RequestVote request)
    {
        Invariant.Holds(request.Term <= state.Term, "a newer term is adopted before the vote is decided");

        var current = request.Term == state.Term;
        var free = state.VotedFor is null || state.VotedFor == request.From;
        return current && free && request.LastLog >= lastLog;
    }
}
