using System.Runtime.InteropServices;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Raft.Log;

/// <summary>
/// Decides how a follower handles an <see cref="AppendEntries"/> request (Raft §5.3, and the receiver's rules in figure
/// 2).
/// </summary>
internal static class Appending
{
    /// <summary>
    /// Returns the decision without changing the log. The caller must have checked that the request is of the current
    /// term.
    /// </summary>
    public static AppendDecision Decide(ReplicaLog log, AppendEntries request)
    {
        // Entries at or before the log's start are committed, so the leader has the same ones (leader completeness,
        // §5.4).
        var skipped = Math.Max(0, log.Start.Index.Value - request.Previous.Index.Value);
        if (skipped >= request.Entries.Length && skipped > 0)
        {
            return AppendDecision.Accept(request.Entries.Length, request.Last);
        }

        if (skipped == 0 && !log.Holds(request.Previous))
        {
            return AppendDecision.Reject(Conflict(log, request.Previous.Index));
        }

        var firstNew = (int)skipped;
        while (firstNew < request.Entries.Length && log.Holds(request.Entries[firstNew].Position))
        {
            firstNew++;
        }

        return AppendDecision.Accept(firstNew, request.Last);
    }

    private static LogPosition Conflict(ReplicaLog log, LogIndex previous)
    {
        if (log.TermAt(previous) is not { } term)
        {
            return new LogPosition(log.LastIndex.Next(), Term.Zero);
        }

        return new LogPosition(log.FirstIndexFrom(term), term);
    }
}

/// <summary>Says whether a follower accepts an append, and which of its entries are new.</summary>
/// <param name="Accepted">Whether the log holds the entry that precedes the request's entries.</param>
/// <param name="FirstNew">The offset, within the request's entries, of the first one that the log lacks. It equals
/// their count if the log has them all.</param>
/// <param name="Match">The last index that is known to match the leader's log after the append.</param>
/// <param name="Conflict">See <see cref="AppendRejected"/>.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct AppendDecision(bool Accepted, int FirstNew, LogIndex Match, LogPosition Conflict)
{
    public static AppendDecision Accept(int firstNew, LogIndex match) => new(true, firstNew, match, default);

    public static AppendDecision Reject(LogPosition conflict) => new(false, 0, default, conflict);
}
