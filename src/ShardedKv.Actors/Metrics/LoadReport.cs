using System.Collections.Immutable;
using ShardedKv.Actors.Status;

namespace ShardedKv.Actors.Metrics;

/// <summary>What a node has answered in the last <see cref="Seconds"/>.</summary>
/// <param name="Milliseconds">All requests' times together.</param>
/// <param name="Times">Requests by their time: place n has those of up to <see cref="BoundOf"/>(n). Places at the end without any are left out.</param>
/// <param name="Shards">The busiest, of requests for keys of one shard.</param>
internal sealed record LoadReport(long Requests, long Writes, double Milliseconds, ImmutableArray<int> Times, ImmutableArray<ShardLoadRow> Shards)
{
    public const int Seconds = 5;

    /// <summary>The last place stands for all times above eleven minutes.</summary>
    public const int TimesMax = 96;

    private const double FirstBound = 0.05;
    private const int PlacesADoubling = 4;

    /// <summary>Of <see cref="Requests"/>; 0 in reports of programs that do not count them.</summary>
    public long Failures { get; init; }

    /// <summary>Of <see cref="Writes"/>, those that count for <see cref="Engine.Controller.SoleWriter"/>.</summary>
    public long EntityWrites { get; init; }

    public static int PlaceOf(double milliseconds) =>
        milliseconds <= FirstBound ? 0 : Math.Min(TimesMax - 1, (int)Math.Ceiling(Math.Log2(milliseconds / FirstBound) * PlacesADoubling));

    /// <returns>Milliseconds.</returns>
    public static double BoundOf(int place) => FirstBound * Math.Pow(2, (double)place / PlacesADoubling);

    public static LoadReport Sum(IReadOnlyCollection<LoadReport> reports) => new(
        reports.Sum(report => report.Requests),
        reports.Sum(report => report.Writes),
        reports.Sum(report => report.Milliseconds),
        [.. Enumerable.Range(0, reports.Max(report => report.Times.Length))
            .Select(place => reports.Sum(report => report.Times.ElementAtOrDefault(place)))],
        [.. reports.SelectMany(report => report.Shards).GroupBy(row => row.Shard).Select(rows => new ShardLoadRow(
            rows.Key, rows.Sum(row => row.Requests), rows.Sum(row => row.Writes), rows.Sum(row => row.Milliseconds)))])
    {
        Failures = reports.Sum(report => report.Failures),
    };

    /// <returns>Null: there were none.</returns>
    public static LoadRow? RowOf(IReadOnlyCollection<LoadReport> nodes)
    {
        var requests = nodes.Sum(node => node.Requests);
        if (requests == 0)
        {
            return null;
        }

        var times = new long[TimesMax];
        foreach (var (place, count) in nodes.SelectMany(node => node.Times.Take(TimesMax).Index()))
        {
            times[place] += count;
        }

        return Row(requests, nodes.Sum(node => node.Writes), nodes.Sum(node => node.Milliseconds)) with
        {
            P50Ms = Quantile(times, 0.5),
            P99Ms = Quantile(times, 0.99),
            FailuresPerSecond = Round((double)nodes.Sum(node => node.Failures) / Seconds),
        };
    }

    /// <returns>Each shard's that had some.</returns>
    public static IReadOnlyDictionary<int, LoadRow> ShardsOf(IEnumerable<LoadReport> nodes) => nodes
        .SelectMany(node => node.Shards)
        .GroupBy(shard => shard.Shard)
        .ToDictionary(shard => shard.Key, shard => Row(shard.Sum(row => row.Requests), shard.Sum(row => row.Writes), shard.Sum(row => row.Milliseconds)));

    private static LoadRow Row(long requests, long writes, double milliseconds) =>
        new(Round((double)requests / Seconds), Round((double)writes / Seconds), Round(milliseconds / requests));

    private static double Quantile(long[] times, double part)
    {
        var (left, place) = ((long)Math.Ceiling(times.Sum() * part), 0);
        while ((left -= times[place]) > 0)
        {
            place++;
        }

        // The middle of the place, as its times are spread over it.
        return Round(place == 0 ? FirstBound : Math.Sqrt(BoundOf(place - 1) * BoundOf(place)));
    }

    private static double Round(double number) => Math.Round(number, 2);
}

internal sealed record ShardLoadRow(int Shard, long Requests, long Writes, double Milliseconds);
