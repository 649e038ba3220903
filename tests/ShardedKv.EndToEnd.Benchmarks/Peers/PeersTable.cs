namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>The results as tables in Markdown.</summary>
internal static class PeersTable
{
    /// <summary>With fewer syncs for a request, only the store's own upkeep has written.</summary>
    private const double SyncsMin = 0.005;

    public static IEnumerable<string> Of(List<Row> rows) => rows.Count == 0 ? [] :
    [
        "Each pair of figures is ours / the other's. The ratio is the median of the rounds, with their range.",
        "",
        .. Head(
            "Workload", "Callers", "Other", "Ratio", "Goal", "Met", "Per second", "p99, ms", "CPU, µs", "Allocated, B",
            "Disk, B", "Failed"),
        .. rows.Select(LineOf),
        "",
    ];

    public static IEnumerable<string> Of(List<Finding> findings) => findings.Count == 0 ? [] :
        [.. Head("Measurement", "Now", "Goal", "Met", "Before", "etcd"), .. findings.Select(LineOf), ""];

    /// <summary>Has a line for each store that counts its syncs, and each workload in which it has synced.</summary>
    public static IEnumerable<string> StepsOf(List<Row> rows)
    {
        string[] lines =
        [
            .. from row in rows
               from one in new[] { row.Ours, row.Other }.OfType<Outcome>()
               where one.Count(steps => steps.Syncs) >= SyncsMin
               select Line(
                   row.Workload, $"{row.Callers}", one.Store, Short(one.Count(steps => steps.Entries)),
                   Short(one.Count(steps => steps.Syncs)), Short(one.Sends), Short(one.Count(steps => steps.Switches)),
                   Short(one.Count(steps => steps.RowsRead)), Short(one.Count(steps => steps.RowsWritten)),
                   $"{one.Allocated:n0}"),
        ];
        return lines.Length == 0 ? [] :
        [
            "The steps of one request, in all three servers together.",
            "",
            .. Head(
                "Workload", "Callers", "Store", "Entries applied", "Syncs", "Sends", "Thread switches", "Rows read",
                "Rows written", "Allocated, B"),
            .. lines.Distinct(),
            "",
        ];
    }

    public static string LineOf(Row row)
    {
        var goal = Goal.Of(row);
        return Line(
            row.Workload, $"{row.Callers}", row.Other?.Store, RatioOf(row), goal?.ToString(),
            goal is null ? null : string.Join(", ", goal.MissedBy(row)) is { Length: > 0 } what ? $"no: {what}" : "yes",
            Pair(one => $"{one.PerSecond:n0}"), Pair(one => Short(one.P99Milliseconds)),
            Pair(one => Short(one.Microseconds)), Pair(one => $"{one.Allocated:n0}"), Pair(one => $"{one.Written:n0}"),
            Pair(one => $"{one.Errors:n0}"));

        string Pair(Func<Outcome, string> text) =>
            row.Other is null ? text(row.Ours) : $"{text(row.Ours)} / {text(row.Other)}";
    }

    private static string? RatioOf(Row row) => row.Other is { } other
        ? $"{row.Ratio:0.00} ({row.Ours.RatiosTo(other).Min():0.00} to {row.Ours.RatiosTo(other).Max():0.00})"
        : null;

    private static string LineOf(Finding finding) => Line(
        finding.What, $"{finding.Builds[0]:0.00}", $"{finding.GoalMax}",
        finding.GoalMax is { } goal ? (finding.Builds[0] <= goal + finding.Tolerance ? "yes" : "no") : null,
        finding.Builds is [_, var before] ? $"{before:0.00}" : null, $"{finding.Etcd:0.00}");

    private static string[] Head(params string[] names) => [Line(names), Line([.. names.Select(_ => "---")])];

    private static string Line(params string?[] cells) => $"| {string.Join(" | ", cells)} |";

    private static string Short(double figure) =>
        figure.ToString(figure switch { < 0.1 => "0.000", < 1 => "0.00", < 10 => "0.0", _ => "n0" });
}
