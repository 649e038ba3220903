using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Queues the pieces of a copy that have been fetched but not yet applied. Each piece expects the cursor that
/// its predecessor leaves, so the group refuses all pieces that follow a lost one.</summary>
internal sealed class PieceQueue(PieceWindow window)
{
    // The pieces in the order of fetching. Those that have been proposed come first.
    private readonly List<Piece> pieces = [];
    private long completedAt;

    public int Count => pieces.Count;

    public long Bytes => pieces.Sum(piece => piece.Bytes);

    public Stage? Last => pieces.Count == 0 ? null : pieces[^1].Stage;

    /// <param name="round">The request for the piece if it is part of a round of <see cref="EarlyChanges"/>, and
    /// otherwise null.</param>
    /// <param name="work">The milliseconds that fetching it took, without the round trip.</param>
    public void Add(Stage stage, PullChanges? round, long work) =>
        pieces.Add(new Piece(stage, stage.Packed.Size, round, work));

    /// <param name="proposedMax">The maximum number of pieces that may be proposed but not yet applied.</param>
    /// <returns>Null if none is to be proposed now.</returns>
    public Stage? NextToPropose(int proposedMax, MonotonicTime now)
    {
        var place = pieces.FindIndex(piece => piece.ProposedAt is null);
        if (place < 0 || place >= proposedMax)
        {
            return null;
        }

        // The cursor cannot reveal the loss of a piece that does not move it. A piece that moves the cursor therefore
        // waits until all such pieces before it have been applied.
        if (pieces[place].MovesCursor && pieces.Take(place).Any(piece => !piece.MovesCursor))
        {
            return null;
        }

        pieces[place] = pieces[place] with { ProposedAt = now };
        return pieces[place].Stage;
    }

    /// <returns>The piece's index in the queue, or a negative number if it is not queued.</returns>
    public int IndexOf(Stage stage) => pieces.FindIndex(piece => ReferenceEquals(piece.Stage, stage));

    /// <summary>Removes a piece that has been applied. A piece that moves the cursor stays until <see cref="Reached"/>
    /// is called.</summary>
    /// <returns>True if the piece was removed.</returns>
    public bool Applied(int place, MonotonicTime now)
    {
        if (pieces[place].MovesCursor)
        {
            return false;
        }

        pieces.RemoveAt(place);
        window.Completed(now);
        return true;
    }

    /// <summary>Removes the pieces that have advanced the group's cursor to <paramref name="stored"/>.</summary>
    /// <returns>The time that their rows took, without round trips. Null if no queued piece leads to that
    /// cursor.</returns>
    public TimeSpan? Reached(CopyCursor? stored, MonotonicTime now)
    {
        var count = 1 + pieces.FindIndex(piece => piece.MovesCursor && piece.Stage.Next.Equals(stored));
        var work = 0L;
        foreach (var piece in pieces.Take(count))
        {
            var begunAt = Math.Max(completedAt, (piece.ProposedAt ?? now).Milliseconds + window.ThroughLog);
            work += piece.Round is null ? piece.Work + Math.Max(0, now.Milliseconds - begunAt) : 0;
            completedAt = now.Milliseconds;
            window.Completed(now);
        }

        pieces.RemoveRange(0, count);
        return count == 0 ? null : TimeSpan.FromMilliseconds(work);
    }

    /// <summary>Drops the piece at the given index and all later ones.</summary>
    /// <returns>The request for the first dropped piece if it is part of a round of early changes, and otherwise
    /// null.</returns>
    public PullChanges? DropFrom(int place)
    {
        var round = pieces[place].Round;
        pieces.RemoveRange(place, pieces.Count - place);
        return round;
    }

    private sealed record Piece(Stage Stage, long Bytes, PullChanges? Round, long Work)
    {
        public MonotonicTime? ProposedAt { get; init; }

        public bool MovesCursor => !Stage.Next.Equals(Stage.Expected);
    }
}
