using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Tracks, on the source, the pieces of one copy that it sends before they are requested.</summary>
/// <remarks>A request names the last row of the previous piece, so a target cannot request several pieces at once.
/// Instead its request has a <see cref="HandOffMessage.Window"/>, and the source answers the requests that would
/// follow. The target still sends those requests, because an older source sends nothing ahead. Here they only advance
/// the window.</remarks>
internal sealed class PieceStream(HandOffMessage first)
{
    // The requests that have been answered or are being read, starting with the target's latest one.
    private readonly List<HandOffMessage> served = [first];
    private HandOffMessage asked = first;

    // Null while an answer is being read, and after the last piece of the rows or of a round of changes.
    private HandOffMessage? next;

    /// <summary>Advances the window to a request that has already been answered ahead.</summary>
    /// <returns>False if the request needs an answer of its own, because it is new or is a retry.</returns>
    public bool TryMoveTo(HandOffMessage question)
    {
        var place = served.FindIndex(each => PositionOf(each).Equals(PositionOf(question)));
        if (question.Window == 0 || place <= 0)
        {
            return false;
        }

        served.RemoveRange(0, place);
        asked = question;
        return true;
    }

    /// <summary>Derives the next request from an answer that has been sent.</summary>
    /// <param name="answer">The answer. Only the key of its last row is needed from its rows.</param>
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

    /// <returns>The request to answer now, or null if there is none or the window is full.</returns>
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

    private static (LogIndex Since, LogIndex Until, string After) PositionOf(HandOffMessage question) => question switch
    {
        PullRows rows => (rows.Since, LogIndex.Zero, Convert.ToBase64String(rows.After.Span)),
        PullChanges changes => (changes.Since, changes.Until, Convert.ToBase64String(changes.After.Span)),
        _ => throw new InvariantException("only rows and changes are pulled"),
    };
}
