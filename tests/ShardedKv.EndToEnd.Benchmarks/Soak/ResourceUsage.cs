using System.Globalization;
using ShardedKv.EndToEnd.Benchmarks.Bank;

namespace ShardedKv.EndToEnd.Benchmarks.Soak;

/// <summary>Samples each node's memory, descriptors and disk, and judges whether they are flat at the end.</summary>
/// <param name="target">The directory of the scheduled backups.</param>
/// <param name="time">The length of the run.</param>
internal sealed class ResourceUsage(BankNode[] nodes, string target, TimeSpan time)
{
    /// <summary>In a shorter run, the nodes are still compiling code and filling their buffers.</summary>
    public static readonly TimeSpan JudgedFrom = TimeSpan.FromMinutes(30);

    private const string Rule = """
        Flat means that the median of the run's last quarter exceeds that of the quarter around its middle by at most:
          memory (anonymous, resident)  10 % and 16 MiB, and 8 MiB for each further replica
          descriptors                   5 % and 8, and 12 for each further replica
          disk (the data directory)     16 MiB, 8 MiB for each further replica, and 256 bytes for each request in
                                        between, because request IDs, locks and watch history outlast the run
          restore points                half as many files again, because they are kept for four minutes
        n1 has run all the time, and is compared with itself. The others were restarted, rebuilt or replaced, so each
        is compared with the node that had the most.
        """;

    /// <summary>The samples that are kept of each node, however long the run is.</summary>
    private const int SamplesMax = 720;

    private const double Mebibyte = 1 << 20;

    private readonly List<Reading> _readings = [];
    private readonly List<(TimeSpan At, int Requests, int Files)> _totals = [];

    public int IntervalMilliseconds => (int)Math.Clamp(time.TotalMilliseconds / SamplesMax, 5_000, 60_000);

    public string Latest { get; private set; } = "";

    public void Sample(TimeSpan at, int requests)
    {
        Reading[] readings = [.. nodes.Select((_, place) => Read(at, place)).OfType<Reading>()];
        Latest = "MiB/descriptors/MiB on disk: " + string.Join(' ', readings.Select(reading =>
            $"{nodes[reading.Place]} {reading.Memory:0}/{reading.Descriptors}/{reading.Disk:0}"));
        if (at >= time / SamplesMax * _totals.Count)
        {
            _readings.AddRange(readings);
            _totals.Add((at, requests, FilesIn(target).Count));
        }
    }

    public void Judge(Action<string> say, Action<string> complain)
    {
        say(Rule);
        var (earlier, later) = (_totals.FindAll(row => IsMiddle(row.At)), _totals.FindAll(row => IsLast(row.At)));
        var requests = Median(later, row => row.Requests) - Median(earlier, row => row.Requests);
        var middles = _readings.Where(reading => IsMiddle(reading.At)).ToLookup(reading => reading.Place);
        (string Name, Func<Reading, double> Of, double Factor, double Slack, double PerReplica)[] measures =
        [
            ("memory in MiB", reading => reading.Memory, 1.1, 16, 8),
            ("descriptors", reading => reading.Descriptors, 1.05, 8, 12),
            ("disk in MiB", reading => reading.Disk, 1, 16 + (requests * 256 / Mebibyte), 8),
        ];
        foreach (var (name, of, factor, slack, perReplica) in measures)
        {
            for (var place = 0; place < nodes.Length; place++)
            {
                var last = _readings.FindAll(reading => reading.Place == place && IsLast(reading.At));
                var middle = place == 0 ? middles[0] : middles.MaxBy(rows => Median(rows, of))?.AsEnumerable() ?? [];
                var further = Math.Max(0, Median(last, row => row.Replicas) - Median(middle, row => row.Replicas));
                var before = Median(middle, of);
                var limit = (before * factor) + slack + (further * perReplica);
                Check($"{nodes[place]}, {name}", before, Median(last, of), limit);
            }
        }

        var files = Median(earlier, row => row.Files);
        Check("restore points, files", files, Median(later, row => row.Files), files > 0 ? files * 1.5 : double.NaN);

        // A figure that is missing is not a number, and fails.
        void Check(string what, double before, double after, double limit) =>
            (after <= limit ? say : complain)($"{what}: from {before:0} to {after:0}, and the limit is {limit:0}");
    }

    private static double Median<T>(IEnumerable<T> rows, Func<T, double> of) =>
        Networks.DistantCluster.Median(rows.Select(of));

    private static List<FileInfo> FilesIn(string directory)
    {
        try
        {
            return [.. new DirectoryInfo(directory).EnumerateFiles("*", SearchOption.AllDirectories)];
        }
        catch (IOException)
        {
            return [];
        }
    }

    private bool IsMiddle(TimeSpan at) => at >= time * 3 / 8 && at < time * 5 / 8;

    private bool IsLast(TimeSpan at) => at >= time * 3 / 4;

    /// <returns>Null if the node is down, or if one of its files went away meanwhile.</returns>
    private Reading? Read(TimeSpan at, int place)
    {
        var node = nodes[place];
        var process = $"/proc/{node.ProcessId ?? 0}";
        try
        {
            var line = File.ReadLines($"{process}/status")
                .FirstOrDefault(line => line.StartsWith("RssAnon:", StringComparison.Ordinal));
            return line is null ? null : new Reading(
                at,
                place,
                double.Parse(line["RssAnon:".Length..^"kB".Length], CultureInfo.InvariantCulture) / 1024,
                Directory.GetFileSystemEntries($"{process}/fd").Length,
                FilesIn(node.DataDirectory).Sum(file => file.Length) / Mebibyte,
                Directory.GetDirectories(Path.Combine(node.DataDirectory, "stores")).Length);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <param name="Place">The node's place in the cluster, which the host that replaces it takes over.</param>
    private sealed record Reading(TimeSpan At, int Place, double Memory, int Descriptors, double Disk, int Replicas);
}
