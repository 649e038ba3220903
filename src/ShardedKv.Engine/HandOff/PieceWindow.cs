using ShardedKv.Core.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>How many pieces a copy may have under way beyond those that it has at no distance.</summary>
/// <remarks>That is as many as it has completed in twice the time that a piece spends on the network. So the number
/// grows until a link, a disk or a rate limit holds the copy back, and clients then wait behind no more than one round
/// trip's worth of pieces, however slow the link is.</remarks>
internal sealed class PieceWindow(HandOffOptions options, CopyDistance distance)
{
    private readonly Queue<long> completedAt = [];

    /// <summary>In milliseconds.</summary>
    public long ToSource => Math.Max(distance.ToSource, options.RoundTripMin);

    /// <summary>In milliseconds.</summary>
    public long ThroughLog => Math.Max(distance.ThroughLog, options.RoundTripMin);

    public bool IsFar => ToSource + ThroughLog > 0;

    public void Completed(MonotonicTime now)
    {
        completedAt.Enqueue(now.Milliseconds);
        if (completedAt.Count > HandOffBounds.WindowPiecesMax)
        {
            completedAt.Dequeue();
        }
    }

    /// <returns>The extra pieces in all, and the parts of them that are being fetched and being logged.</returns>
    public (int All, int Fetched, int Logged) ExtraAt(MonotonicTime now)
    {
        var both = ToSource + ThroughLog;
        var all = completedAt.Count(at => now.Milliseconds - at < 2 * both);
        return all == 0 ? default : (all, Share(ToSource), Share(ThroughLog));

        int Share(long time) => (int)Math.Ceiling((double)all * time / both);
    }
}
