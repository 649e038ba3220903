namespace ShardedKv.Engine.Store;

/// <summary>Receives one row, whose bytes are valid only during the call. It must not read from the store.</summary>
/// <returns>False to stop.</returns>
internal delegate bool RowSeen(ReadOnlySpan<byte> key, ReadOnlySpan<byte> row);

/// <summary>A snapshot that can show many rows without making a copy of each.</summary>
internal interface IVisitsRows
{
    /// <summary>Shows the rows of [first, end) of any snapshot, in key order.</summary>
    /// <returns>False if the receiver has stopped.</returns>
    static bool Visit(IStoreSnapshot snapshot, byte[] first, byte[] end, RowSeen seen)
    {
        if (snapshot is IVisitsRows direct)
        {
            if (direct.VisitFirst(first, end, seen) is not { } rest)
            {
                return false;
            }

            first = rest;
        }

        return first.AsSpan().SequenceCompareTo(end) >= 0
            || snapshot.Scan(first, end).All(row => seen(row.Key.Span, row.Value.Span));
    }

    /// <summary>Shows as many of the first rows of [first, end) as it can without copies, which may be none.</summary>
    /// <returns>The key at which the rest begins, or null if the receiver has stopped.</returns>
    byte[]? VisitFirst(byte[] first, byte[] end, RowSeen seen);
}
