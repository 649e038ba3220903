using ShardedKv.Core.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>The pieces of one copy that a source sends before they are asked for.</summary>
/// <remarks>A question names the last row of the piece before it, so a target cannot ask for several at once. Instead
/// its question has a <see cref="HandOffMessage.Window"/>, and the source answers the questions that would follow. The
/// target still asks them, because an older source sends nothing ahead. Here they only move the window on.</remarks>
internal sealed class PieceStream(HandOffMessage first)
{
    // The questions that are answered or being read, from the last one that the target has asked.
    private readonly List<HandOffMessage> served = [first];
    private HandOffMessage asked = first;

    // Null while an answer is being read, and after the last piece of the rows or of a round of changes.
    private HandOffMessage? next;

    /// <returns>False if the question needs an answer of its own: it is new, or it is asked for the second time.
    /// </returns>
    public bool TryMoveTo(HandOffMessage question)
    {
        var place = served.FindIndex(each => PlaceOf(each).Equals(PlaceOf(question)));
        if (question.Window == 0 || place <= 0)
        {
            return false;
        }

        served.RemoveRange(0, place);
        asked = question;
        return true;
    }

    /// <param name="answer">Of its rows, only the last key is needed.</param>
    public void Sent(HandOffMessage answer)
    {
        next = (served[^1], answer) switch
        {
            (PullRows question, PulledRows { IsEnd: false, Rows: [.., var last] } rows)
                when question.Since == rows.Since && question.After.Span.SequenceEqual(rows.After.Span) =>
                question with { Since = rows.Since == LogIndex.Zero ? rows.At : rows.Since, After = last.Key },
            (PullChanges question, PulledChanges { IsEnd: false, Rows: [.., var last] } changes)
                when question.Since == changes.Since && question.After.Span.SequenceEqual(changes.After.Span) =>
                question with { Until = changes.Until, After = last.Key },
            _ => next,
        };
    }

    /// <returns>The question to answer now; null if there is none, or if the window is full.</returns>
    public HandOffMessage? TakeNext()
    {
        if (next is not { } question || served.Count >= asked.Window)
        {
            return null;
        }

        next = null;
        served.Add(question is PullRows rows ? rows with { IsBulk = asked is PullRows { IsBulk: true } } : question);
        return served[^1];
    }

    private static (LogIndex Since, LogIndex Until, string After) PlaceOf(HandOffMessage question) => question switch
    {
        PullRows rows => (rows.Since, LogIndex.Zero, Convert.ToBase64String(rows.After.Span)),
        PullChanges changes => (changes.Since, changes.Until, Convert.ToBase64String(changes.After.Span)),
        _ => throw new InvariantException("only rows and changes are pulled"),
    };
}
