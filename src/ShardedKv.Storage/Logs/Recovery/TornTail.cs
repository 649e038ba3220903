using ShardedKv.Storage.Logs.Format;

namespace ShardedKv.Storage.Logs.Recovery;

/// <summary>
/// Distinguishes a batch that a crash left incomplete (torn) from one that was damaged after it was written.
/// </summary>
/// <remarks>
/// <para>Each batch is synced before the next is written, so a later batch proves that this one was once complete.
/// Segments are preallocated with zeros, so a torn batch either has a sector of zeros or ends in zeros. The check
/// assumes that damage does not turn a sector into zeros.</para>
/// <para>One case is misjudged: a damaged last batch is considered torn if one of its values contains a whole sector of
/// zeros.</para>
/// </remarks>
internal static class TornTail
{
    private const int SectorBytes = 512;

    /// <param name="file">The whole of the newest segment.</param>
    /// <param name="written">An offset from which the rest of the segment is all zeros.</param>
    /// <param name="offset">The offset of the batch that is not intact.</param>
    /// <param name="length">The length of that batch, or 0 if its header is invalid.</param>
    /// <returns>Null if the batch is torn or was never written. Otherwise, the evidence that it is damaged.</returns>
    public static string? Damage(
        ReadOnlySpan<byte> file, int written, int offset, int length, Guid log, long segment, long batch)
    {
        for (var at = offset + BatchFrame.Alignment; at < written; at += BatchFrame.Alignment)
        {
            if (BatchFrame.TryHeader(file, at, log, segment, out var number, out _, out _) && number > batch)
            {
                return $"a later batch, {number}, at byte {at}";
            }
        }

        if (length > file.Length - offset)
        {
            return $"the end of the file at byte {file.Length}";
        }

        // A complete header lies within one sector, and neither it nor a complete batch ends in a zero.
        var end = offset + (length == 0 ? Math.Min(BatchFrame.HeaderBytes, file.Length - offset) : length);
        if (end > offset && file[end - 1] == 0)
        {
            return null;
        }

        for (var at = offset; at < end; at = SectorEnd(at))
        {
            if (IsZero(file[at..Math.Min(SectorEnd(at), end)]))
            {
                return null;
            }
        }

        return "no unwritten part that would indicate an interrupted write";
    }

    private static bool IsZero(ReadOnlySpan<byte> bytes) => !bytes.ContainsAnyExcept((byte)0);

    private static int SectorEnd(int offset) => (offset / SectorBytes * SectorBytes) + SectorBytes;
}
