using ShardedKv.Core.HandOff;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Rounds of changes between the pieces of a shard's rows. Each brings the rows that are copied so far up to
/// date, so that the source can drop its log up to there.</summary>
/// <remarks>Without them the source's leader would keep all that its clients write during the copy in memory, and a
/// long copy would start over when that is too much.
/// The logged cursor has no place for a round in the middle of the rows. So only a round's last piece moves it, and
/// another leader begins the round again. That is safe because the pieces are logged in the order in which they were
/// fetched, and whatever changes after the round's end is fetched again.</remarks>
/// <param name="lagMax">A round begins when the source has logged more entries than this since the last one.</param>
internal sealed class EarlyChanges(ShardId shard, ConfigNumber number, long lagMax)
{
    /// <summary>The history that a shard keeps for watchers never changes, and is copied with the last rows.</summary>
    private static readonly Revision WithoutHistory = new(long.MaxValue - 1);

    // The question for the next piece of the round; null between rounds.
    private PullChanges? question;

    // Rows and rounds take turns, so that the rows come to an end however much is written.
    private bool hasTurn;

    public bool IsUnderWay => question is not null;

    public void TookRows() => hasTurn = true;

    public void End() => (question, hasTurn) = (null, false);

    /// <summary>Pieces that were taken have been dropped.</summary>
    /// <param name="asked">The question of the first of them; null if that was no part of a round.</param>
    public void ResumeAt(PullChanges? asked) => question = asked;

    /// <summary>Rows that were sent ahead may be older than the round's end. They can be taken only while the round has
    /// passed over no change, and if the rows go on after them.</summary>
    public bool Admits(PulledRows pulled) => question is null || (question.Until == LogIndex.Zero && !pulled.IsEnd);

    /// <param name="sourceAt">The source's position when it last sent rows.</param>
    /// <returns>Null if it is the turn of the rows.</returns>
    public PullChanges? Next(CopyCursor cursor, LogIndex sourceAt)
    {
        if (hasTurn && sourceAt.Value - cursor.Since.Value > lagMax)
        {
            question ??= new PullChanges(shard, number, cursor.Since, LogIndex.Zero, default)
            {
                Changed = WithoutHistory,
            };
        }

        return question;
    }

    /// <returns>The question that this answers; null if it was not asked.</returns>
    public PullChanges? Asked(PulledChanges pulled) =>
        question is not null
        && pulled.Since == question.Since
        && pulled.After.Span.SequenceEqual(question.After.Span)
        && (question.Until == LogIndex.Zero || pulled.Until == question.Until)
        && (pulled.IsEnd || !pulled.Rows.IsEmpty)
            ? question
            : null;

    /// <returns>What to propose; null if the source had nothing new, which ends the round.</returns>
    public Stage? Take(PulledChanges pulled, CopyCursor cursor)
    {
        if (pulled.Until <= cursor.Since)
        {
            End();
            return null;
        }

        // Rows behind the cursor are still to be copied, from a state at least as new as this one.
        var copied = pulled.Rows.TakeWhile(row => row.Key.Span.SequenceCompareTo(cursor.After.Span) <= 0).Count();
        if (pulled.IsEnd || copied < pulled.Rows.Length)
        {
            End();
            return new Stage(shard, number, cursor, cursor with { Since = pulled.Until }, pulled.Rows[..copied], null);
        }

        question = question! with { Until = pulled.Until, After = pulled.Rows[^1].Key.ToArray() };
        return new Stage(shard, number, cursor, cursor, pulled.Rows, SessionsFrom: null);
    }
}
