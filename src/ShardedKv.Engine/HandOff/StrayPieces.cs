using ShardedKv.Core.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Pieces that were sent ahead and have overtaken an earlier one, or follow one that was lost. The source does
/// not send them again until a question has timed out, so they are kept until their turn.</summary>
internal sealed class StrayPieces
{
    private readonly List<Stray> pieces = [];

    /// <param name="bytesMax">A piece is dropped if those that are kept take this much.</param>
    public void Keep(HandOffMessage answer, CopyCursor? tip, long bytesMax)
    {
        var piece = (answer, tip?.Phase) switch
        {
            (PulledRows rows, CopyPhase.Rows) => new Stray(rows, rows.Since, rows.After, StagedRows.SizeOf(rows.Rows)),
            (PulledChanges changes, CopyPhase.Changes) =>
                new Stray(changes, changes.Since, changes.After, StagedRows.SizeOf(changes.Rows)),
            _ => null,
        };
        if (piece?.DistanceFrom(tip) > 0 && pieces.Count < HandOffBounds.WindowPiecesMax
            && pieces.Sum(each => each.Bytes) < bytesMax)
        {
            pieces.Add(piece);
        }
    }

    /// <summary>Also drops the pieces that the copy has passed.</summary>
    /// <returns>Null if no piece begins at the tip.</returns>
    public HandOffMessage? TakeAt(CopyCursor? tip)
    {
        var next = pieces.Find(piece => piece.DistanceFrom(tip) == 0);
        pieces.RemoveAll(piece => piece.DistanceFrom(tip) <= 0);
        return next?.Answer;
    }

    private sealed record Stray(HandOffMessage Answer, LogIndex Since, ReadOnlyMemory<byte> After, long Bytes)
    {
        /// <returns>Positive if it begins after the tip, zero if at the tip, and negative if it is of no use.</returns>
        public int DistanceFrom(CopyCursor? tip) =>
            tip is not null && tip.Since == Since ? After.Span.SequenceCompareTo(tip.After.Span) : -1;
    }
}
