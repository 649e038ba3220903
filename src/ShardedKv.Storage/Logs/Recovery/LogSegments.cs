using ShardedKv.Storage.Files;
using ShardedKv.Storage.Logs.Disk;
using ShardedKv.Storage.Logs.Format;

namespace ShardedKv.Storage.Logs.Recovery;

/// <summary>Finds the segment files in a log's directory.</summary>
internal static class LogSegments
{
    /// <summary>
    /// Returns the consecutive numbers of the segments in use, or none if there is no log. <paramref name="rubbish"/>
    /// receives the names of unfinished and obsolete files, which can be deleted.
    /// </summary>
    public static IReadOnlyList<long> Find(ILogFiles files, out IReadOnlyList<string> rubbish)
    {
        var names = files.Names();
        var unfinished = names.Where(
            name => name.EndsWith(SegmentHeader.Suffix + Durably.UnfinishedSuffix, StringComparison.Ordinal));
        var numbers = names.Where(name => SegmentHeader.TryNumber(name, out _)).Select(NumberOf).Order().ToArray();
        if (numbers.Length == 0)
        {
            rubbish = [.. unfinished];
            return numbers;
        }

        var first = ReadHeader(files, numbers[^1]).First;
        rubbish = [.. unfinished, .. numbers.Where(number => number < first).Select(SegmentHeader.NameOf)];
        numbers = [.. numbers.Where(number => number >= first)];
        for (var i = 0; i < numbers.Length; i++)
        {
            if (numbers[i] != first + i)
            {
                throw LogException.Damaged(
                    files.PathOf(SegmentHeader.NameOf(first + i)), 0, $"segment {first + i}", "no such file");
            }
        }

        return numbers;
    }

    public static SegmentHeader ReadHeader(ILogFiles files, long number)
    {
        using var file = files.Open(SegmentHeader.NameOf(number), writable: false);
        var bytes = new byte[SegmentHeader.Bytes];
        return SegmentHeader.Decode(bytes.AsSpan(0, file.Read(0, bytes)), files.PathOf(SegmentHeader.NameOf(number)));
    }

    private static long NumberOf(string name) => SegmentHeader.TryNumber(name, out var number) ? number : 0;
}
