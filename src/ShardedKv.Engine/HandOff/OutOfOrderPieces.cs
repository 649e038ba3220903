using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Buffers pieces that arrive out of order, because they overtook an earlier piece or follow a lost one. The
/// source does not resend them until a request has timed out, so they are kept until the copy reaches them.</summary>
internal sealed class OutOfOrderPieces
{
    private readonly List<Stray> pieces = [];

    /// <param name="bytesMax">The piece is dropped if the buffer already holds this many bytes.</param>
    public void Keep(HandOffMessage answer, CopyCursor? tip, long bytesMax)
    {
        var piece = (answer, tip?.Phase) switch
        {
            (PulledRows rows, CopyPhase.Rows) => new Stray(rows, rows.Since, rows.After, rows.Packed.Size),
            (PulledChanges changes, CopyPhase.Changes) =>
                new Stray(changes, changes.Since, changes.After, changes.Packed.Size),
            _ => null,
        };
        if (piece?.DistanceFrom(tip) > 0 && pieces.Count < HandOffBounds.WindowPiecesMax
            && pieces.Sum(each => each.Bytes) < bytesMax)
        {
            pieces.Add(piece);
        }
    }

    /// <summary>Removes the piece that begins at the tip, and drops the pieces that the copy has passed.</summary>
    /// <returns>Null if no piece begins at the tip.</returns>
    public HandOffMessage? TakeAt(CopyCursor? tip)
    {
        var next = pieces.Find(piece => piece.DistanceFrom(tip) == 0);
        pieces.RemoveAll(piece => piece.DistanceFrom(tip) <= 0);
        return next?.Answer;
    }

    private sealed record Stray(HandOffMessage Answer, LogIndex Since, ReadOnlyMemory<byte> After, long Bytes)
    {
        /// <returns>A positive number if the piece begins after the tip, zero if it begins at the tip, and a negative
        /// number if it is useless.</returns>
        public int DistanceFrom(CopyCursor? tip) =>
            tip is not null && tip.Since == Since ? After.Span.SequenceCompareTo(tip.After.Span) : -1;
    }
}
