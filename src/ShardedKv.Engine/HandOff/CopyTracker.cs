using ShardedKv.Core.Wire;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Tracks how much of a shard has been fetched, how far the copy lags behind its source, and whether it is
/// catching up.</summary>
internal sealed class CopyTracker(HandOffOptions options)
{
    /// <summary>A copy that lacks more bytes than this has not caught up. Even a few entries can take long to copy if
    /// their values are large.</summary>
    private const long CloseBytesMax = 16 << 20;

    /// <summary>A copy still counts as close for this many milliseconds after it was last caught up. The copy of a busy
    /// shard falls behind between two rounds, so several such copies would otherwise hardly ever be close at the same
    /// time.</summary>
    private const long CloseGraceMilliseconds = 2_000;

    /// <summary>After this many restarts, copying the same rows again no longer counts as progress.</summary>
    private const int RestartsMax = 3;

    private ReadOnlyMemory<byte> furthestRow;
    private long smallestLag = long.MaxValue;
    private long roundBytes;
    private int restarts;
    private MonotonicTime? caughtUpAt;

    public long Rows { get; private set; }

    public long Bytes { get; private set; }

    /// <inheritdoc cref="CopyProgress.Headway"/>
    public long Headway { get; private set; }

    /// <summary>The entries that the copy lacked at the source's last answer; null while rows are missing.</summary>
    public long? Lag { get; private set; }

    /// <summary>True if the copy lacked little at the source's last answer.</summary>
    public bool IsCaughtUp { get; private set; }

    /// <summary>True if the copy is caught up, or was within the last <see cref="CloseGraceMilliseconds"/>
    /// milliseconds.</summary>
    public bool IsClose => caughtUpAt is not null;

    /// <summary>Adds fetched rows to the totals.</summary>
    /// <returns>The encoded size of the rows.</returns>
    public long Count(PackedRows fetched)
    {
        (Rows, Bytes) = (Rows + fetched.Count, Bytes + fetched.Size);
        return fetched.Size;
    }

    public void Record(PulledRows pulled)
    {
        Count(pulled.Packed);
        if (!pulled.Packed.IsEmpty && pulled.Packed.LastKey.SequenceCompareTo(furthestRow.Span) > 0)
        {
            furthestRow = pulled.Packed.LastKey.ToArray();
            Headway++;
        }
    }

    public void Record(PulledChanges pulled, MonotonicTime now)
    {
        roundBytes += Count(pulled.Packed);
        var lag = pulled.At.Value - (pulled.IsEnd ? pulled.Until : pulled.Since).Value;

        // A round that leaves entries behind may have ended at its limit of log bytes, even if few entries were for
        // this shard. The estimate counts those bytes, so this copy is not caught up while much of the source's log
        // remains. That delays the planned configuration, and gives time to the source's copies that have yet to run.
        var logBytes = Math.Max(roundBytes, HandOffBounds.LogBytesMax);
        var entryBytes = logBytes / Math.Max(1, pulled.Until.Value - pulled.Since.Value);
        IsCaughtUp = lag <= options.CloseEntriesMax && (pulled.IsEnd ? lag * entryBytes <= CloseBytesMax : IsCaughtUp);
        caughtUpAt = IsCaughtUp ? now : caughtUpAt;
        roundBytes = pulled.IsEnd ? 0 : roundBytes;
        Headway += lag < smallestLag ? 1 : 0;
        (Lag, smallestLag) = (lag, Math.Min(lag, smallestLag));
        Tick(now);
    }

    public void Tick(MonotonicTime now)
    {
        if (!IsCaughtUp && now.Milliseconds - caughtUpAt?.Milliseconds >= CloseGraceMilliseconds)
        {
            caughtUpAt = null;
        }
    }

    public void HandleRestart()
    {
        (Lag, IsCaughtUp, caughtUpAt, roundBytes) = (null, false, null, 0);
        if (++restarts <= RestartsMax)
        {
            (furthestRow, smallestLag) = (default, long.MaxValue);
        }
    }
}
