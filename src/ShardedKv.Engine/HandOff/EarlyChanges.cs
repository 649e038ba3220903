using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Fetches rounds of changes between the pieces of a shard's rows. Each round updates the rows that have been
/// copied so far, so that the source can drop its log up to the end of the round.</summary>
/// <remarks>
/// <para>Without these rounds, the source's leader would keep in memory everything that its clients write during the
/// copy, and a long copy would restart when that became too much.</para>
/// <para>The logged cursor cannot represent a partial round in the middle of the rows. Only a round's last piece
/// therefore moves the cursor, and a new leader begins the round again. That is safe because the pieces are logged in
/// the order in which they were fetched, and whatever changes after the round's end is fetched again.</para>
/// </remarks>
/// <param name="lagMax">A round begins when the source has logged more entries than this since the last one.</param>
internal sealed class EarlyChanges(ShardId shard, ConfigNumber number, long lagMax)
{
    /// <summary>A revision so high that the source sends none of the change history that it keeps for watchers. That
    /// history is immutable, and is copied with the last rows.</summary>
    private static readonly Revision WithoutHistory = new(long.MaxValue - 1);

    // The request for the next piece of the round. Null between rounds.
    private PullChanges? request;

    // True if a piece of rows has arrived since the last round. Rows and rounds alternate, so that the rows are
    // finished however much is written.
    private bool mayBeginRound;

    public bool IsInRound => request is not null;

    public void RecordRows() => mayBeginRound = true;

    public void End() => (request, mayBeginRound) = (null, false);

    /// <summary>Rewinds the round after fetched pieces have been dropped.</summary>
    /// <param name="asked">The request for the first dropped piece, or null if that piece was not part of a
    /// round.</param>
    public void ResumeAt(PullChanges? asked) => request = asked;

    /// <summary>Whether a piece of rows can be accepted now. Rows that were sent ahead may be older than the end of the
    /// current round, so they are accepted only if the round has not yet skipped a change and more rows follow
    /// them.</summary>
    public bool Admits(PulledRows pulled) => request is null || (request.Until == LogIndex.Zero && !pulled.IsEnd);

    /// <param name="sourceAt">The source's position when it last sent rows.</param>
    /// <returns>The request for changes to send next, or null if rows are to be fetched next.</returns>
    public PullChanges? Next(CopyCursor cursor, LogIndex sourceAt)
    {
        if (mayBeginRound && sourceAt.Value - cursor.Since.Value > lagMax)
        {
            request ??= new PullChanges(shard, number, cursor.Since, LogIndex.Zero, default)
            {
                Changed = WithoutHistory,
            };
        }

        return request;
    }

    /// <returns>The pending request that <paramref name="pulled"/> answers, or null if it answers none.</returns>
    public PullChanges? RequestAnsweredBy(PulledChanges pulled) =>
        request is not null
        && pulled.Since == request.Since
        && pulled.After.Span.SequenceEqual(request.After.Span)
        && (request.Until == LogIndex.Zero || pulled.Until == request.Until)
        && (pulled.IsEnd || !pulled.Rows.IsEmpty)
            ? request
            : null;

    /// <returns>The command to propose, or null if the source had nothing new, which ends the round.</returns>
    public Stage? HandleAnswer(PulledChanges pulled, CopyCursor cursor)
    {
        if (pulled.Until <= cursor.Since)
        {
            End();
            return null;
        }

        // Rows after the cursor have yet to be copied, and will come from a state at least as new as this one.
        var copied = pulled.Rows.TakeWhile(row => row.Key.Span.SequenceCompareTo(cursor.After.Span) <= 0).Count();
        if (pulled.IsEnd || copied < pulled.Rows.Length)
        {
            End();
            return new Stage(shard, number, cursor, cursor with { Since = pulled.Until }, pulled.Rows[..copied], null);
        }

        request = request! with { Until = pulled.Until, After = pulled.Rows[^1].Key.ToArray() };
        return new Stage(shard, number, cursor, cursor, pulled.Rows, SessionsFrom: null);
    }
}
