using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>The results as a table in Markdown.</summary>
internal static class PeersTable
{
    public static IEnumerable<string> Of(IEnumerable<Row> rows) =>
    [
        "| Workload | Callers | Store | Per second | Ratio | p99, ms | CPU, µs | Allocated, B | Disk, B |",
        "|---|---|---|---|---|---|---|---|---|",
        .. rows.Select(LineOf),
    ];

    public static string LineOf(Row row) => string.Create(
        CultureInfo.InvariantCulture,
        $"| {row.Workload} | {row.Callers} | {row.Store} | {row.PerSecond:n0} | {row.Ratio:0.00} "
        + $"| {Short(row.P99Milliseconds)} | {Short(row.Microseconds)} | {row.Allocated:n0} | {row.Written:n0} |"
        + $"{(row.Errors > 0 ? $" {row.Errors} requests failed" : "")}");

    private static string Short(double figure) =>
        figure.ToString(figure switch { < 0.1 => "0.000", < 10 => "0.0", _ => "n0" }, CultureInfo.InvariantCulture);
}
