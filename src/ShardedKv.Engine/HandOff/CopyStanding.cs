using System.Collections.Immutable;
using ShardedKv.Core.HandOff;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>How much of a shard was fetched, how far the copy is behind its source, and whether it gains on it.
/// </summary>
internal sealed class CopyStanding(HandOffOptions options)
{
    /// <summary>A few entries with large values can be more than is copied in a moment.</summary>
    private const long CloseBytesMax = 16 << 20;

    /// <summary>The copy of a busy shard falls behind between two rounds. It stays close for so many milliseconds, or
    /// the copies of several such shards would hardly ever be close at the same time.</summary>
    private const long CloseLasts = 2_000;

    /// <summary>A copy that starts over more often makes no headway by copying the same rows again.</summary>
    private const int FreshStartsMax = 3;

    private ReadOnlyMemory<byte> furthestRow;
    private long smallestLag = long.MaxValue;
    private long roundBytes;
    private int freshStarts;
    private MonotonicTime? caughtUpAt;

    public long Rows { get; private set; }

    public long Bytes { get; private set; }

    /// <inheritdoc cref="CopyProgress.Headway"/>
    public long Headway { get; private set; }

    /// <summary>The entries that the copy lacked at the source's last answer; null while rows are missing.</summary>
    public long? Lag { get; private set; }

    /// <summary>The copy lacked little at the source's last answer.</summary>
    public bool IsCaughtUp { get; private set; }

    public bool IsClose => caughtUpAt is not null;

    /// <returns>The size of the rows.</returns>
    public long Count(ImmutableArray<StagedRow> fetched)
    {
        var size = StagedRows.SizeOf(fetched);
        (Rows, Bytes) = (Rows + fetched.Length, Bytes + size);
        return size;
    }

    public void Took(PulledRows pulled)
    {
        Count(pulled.Rows);
        if (!pulled.Rows.IsEmpty && pulled.Rows[^1].Key.Span.SequenceCompareTo(furthestRow.Span) > 0)
        {
            furthestRow = pulled.Rows[^1].Key.ToArray();
            Headway++;
        }
    }

    public void Took(PulledChanges pulled, MonotonicTime now)
    {
        roundBytes += Count(pulled.Rows);
        var lag = pulled.At.Value - (pulled.IsEnd ? pulled.Until : pulled.Since).Value;

        // A round that leaves entries behind may have ended at its limit of log bytes, even if few were of this shard.
        // Counting those bytes lets this copy hold up the plan for others of the same source that await their turn.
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
        if (!IsCaughtUp && now.Milliseconds - caughtUpAt?.Milliseconds >= CloseLasts)
        {
            caughtUpAt = null;
        }
    }

    public void StartedOver()
    {
        (Lag, IsCaughtUp, caughtUpAt, roundBytes) = (null, false, null, 0);
        if (++freshStarts <= FreshStartsMax)
        {
            (furthestRow, smallestLag) = (default, long.MaxValue);
        }
    }
}
