using ShardedKv.Storage.Logs.Disk;
using ShardedKv.Storage.Logs.Format;
using ShardedKv.Storage.Logs.Index;

namespace ShardedKv.Storage.Logs.Recovery;

/// <summary>The result of reading a whole segment and checking that it continues the previous one.</summary>
/// <param name="End">The offset at which the last intact batch ends.</param>
/// <param name="LastBatch">The offset at which that batch begins, or 0 if the segment has no batch.</param>
/// <param name="TornBytes">The size of an incomplete batch after it, which is ignored.</param>
internal sealed record ScannedSegment(
    SegmentHeader Header, int End, int LastBatch, long NextBatch, int Definitions, int TornBytes)
{
    /// <summary>Reads one segment into the index.</summary>
    /// <param name="previous">The preceding segment, or null for the oldest.</param>
    /// <param name="next">The header of the following segment, or null for the newest.</param>
    public static ScannedSegment Read(
        ILogFiles files, long number, ScannedSegment? previous, SegmentHeader? next, StreamIndex index,
        SegmentBytes buffer)
    {
        var path = files.PathOf(SegmentHeader.NameOf(number));
        using var file = files.Open(SegmentHeader.NameOf(number), writable: false);
        if (file.Length > SegmentedLogOptions.SegmentBytesMax)
        {
            throw LogException.Damaged(
                path, file.Length, $"{SegmentedLogOptions.SegmentBytesMax} bytes at most", $"{file.Length} bytes");
        }

        var length = (int)file.Length;
        var bytes = buffer.Read(file, length, out var written);
        var header = SegmentHeader.Decode(bytes, path);
        Check(header, number, previous, path);
        index.AddSegment(number, length);
        var scan = new SegmentScan(bytes, header, path, index);
        string? found;
        do
        {
            found = scan.ReadNext();
        }
        while (found is null);

        var torn = 0;
        if (next is not null)
        {
            if (scan.Offset != next.PreviousEnd || scan.NextBatch != next.FirstBatch)
            {
                throw LogException.Damaged(
                    path, scan.Offset, $"batch {scan.NextBatch} of {next.FirstBatch - 1}", found);
            }
        }
        else
        {
            if (TornTail.Damage(bytes, written, scan.Offset, scan.FaultyLength, header.Log, number, scan.NextBatch)
                is { } why)
            {
                // A file that ends exactly after its last batch was truncated to that length, and is intact.
                if (scan.Offset != length)
                {
                    throw LogException.Damaged(path, scan.Offset, $"batch {scan.NextBatch}", $"{found}, and {why}");
                }
            }

            torn = written > scan.Offset ? bytes[scan.Offset..written].LastIndexOfAnyExcept((byte)0) + 1 : 0;
        }

        return new ScannedSegment(header, scan.Offset, scan.LastOffset, scan.NextBatch, scan.Definitions, torn);
    }

    private static void Check(SegmentHeader header, long number, ScannedSegment? previous, string path)
    {
        if (header.Number != number)
        {
            throw LogException.Damaged(path, 0, $"segment {number}", $"segment {header.Number}");
        }

        if (previous is not null
            && (header.Log != previous.Header.Log || header.FirstBatch != previous.NextBatch
                || header.PreviousEnd != previous.End))
        {
            throw LogException.Damaged(
                path,
                0,
                $"a segment of log {previous.Header.Log} that continues with batch {previous.NextBatch}",
                $"a segment of log {header.Log} that starts with batch {header.FirstBatch}");
        }
    }
}
