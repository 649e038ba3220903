using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Decides how many extra pieces a copy may have in flight to make up for network latency.</summary>
/// <remarks>The number is that of the pieces that the copy has completed within twice the time that a piece spends on
/// the network. It therefore grows until a link, a disk or a rate limit holds the copy back. Clients then wait behind
/// at most one round trip's worth of pieces, however slow the link is.</remarks>
internal sealed class PieceWindow(HandOffOptions options, CopyDistance distance)
{
    private readonly Queue<long> completedAt = [];

    /// <summary>The round-trip time to the source's leader, in milliseconds.</summary>
    public long ToSource => Math.Max(distance.ToSource, options.RoundTripMin);

    /// <summary>The round-trip time through the target's log, in milliseconds.</summary>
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

    /// <returns>The total number of extra pieces, and how many of them may be in the fetching and the logging
    /// stage.</returns>
    public (int All, int Fetched, int Logged) ExtraAt(MonotonicTime now)
    {
        var both = ToSource + ThroughLog;
        var all = completedAt.Count(at => now.Milliseconds - at < 2 * both);
        return all == 0 ? default : (all, Share(ToSource), Share(ThroughLog));

        int Share(long time) => (int)Math.Ceiling((double)all * time / both);
    }
}
