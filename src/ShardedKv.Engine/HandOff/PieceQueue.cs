using ShardedKv.Core.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>The pieces of a copy that are fetched and not yet applied. Each expects the cursor that the one before it
/// leaves, so the group refuses all that follow a lost one.</summary>
internal sealed class PieceQueue(PieceWindow window)
{
    // Those that are proposed come first.
    private readonly List<Piece> pieces = [];
    private long completedAt;

    public int Count => pieces.Count;

    public long Bytes => pieces.Sum(piece => piece.Bytes);

    public Stage? Last => pieces.Count == 0 ? null : pieces[^1].Stage;

    /// <param name="round">The question, if the piece is part of a round of <see cref="EarlyChanges"/>.</param>
    /// <param name="work">The milliseconds that fetching it took, without the round trip.</param>
    public void Add(Stage stage, PullChanges? round, long work) =>
        pieces.Add(new Piece(stage, StagedRows.SizeOf(stage.Rows), round, work));

    /// <param name="proposedMax">How many may be on their way through the log.</param>
    /// <returns>Null if none is to be proposed now.</returns>
    public Stage? NextToPropose(int proposedMax, MonotonicTime now)
    {
        var place = pieces.FindIndex(piece => piece.ProposedAt is null);
        if (place < 0 || place >= proposedMax)
        {
            return null;
        }

        // The cursor does not show whether a piece that leaves it alone was lost, so what moves it waits for those.
        if (pieces[place].MovesCursor && pieces.Take(place).Any(piece => !piece.MovesCursor))
        {
            return null;
        }

        pieces[place] = pieces[place] with { ProposedAt = now };
        return pieces[place].Stage;
    }

    /// <returns>Negative if it is not here.</returns>
    public int PlaceOf(Stage stage) => pieces.FindIndex(piece => ReferenceEquals(piece.Stage, stage));

    /// <summary>The piece was applied. One that moves the cursor stays until <see cref="Reached"/>.</summary>
    /// <returns>True if it is removed.</returns>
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

    /// <summary>Removes the pieces that have brought the group's cursor there.</summary>
    /// <returns>The time that their rows took, without round trips; null if no piece leads there.</returns>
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

    /// <returns>The question of the first dropped piece, if that is part of a round of early changes.</returns>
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
