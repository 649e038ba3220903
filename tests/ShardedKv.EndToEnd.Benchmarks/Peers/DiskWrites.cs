using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>What the machine's disks have been sent. Linux's count for a process is no substitute: it counts a whole
/// group of cached pages when one of them changes.</summary>
internal static class DiskWrites
{
    private const int SectorBytes = 512;
    private const int SectorsWrittenField = 6;

    public static long BytesSoFar() => SectorBytes * Directory.GetDirectories("/sys/block")
        .Where(disk => Directory.Exists($"{disk}/device"))
        .Select(disk => File.ReadAllText($"{disk}/stat").Split(' ', StringSplitOptions.RemoveEmptyEntries))
        .Sum(fields => long.Parse(fields[SectorsWrittenField], CultureInfo.InvariantCulture));
}
