using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Bulk;

/// <summary>Measures how near to the speed of the disk a cluster handles data in bulk, and prints the table.</summary>
internal static class BulkMeasurement
{
    public static async Task RunAsync(BulkOptions options, string folder, TextWriter output, TextWriter log)
    {
        string[] programs = options.Before is { } before ? [SkvProcess.Program, before] : [SkvProcess.Program];
        List<string> lines =
        [
            "| Data | Step | Seconds | MB/s | Share of the baseline | Times before | Remark |",
            "|---|---|---|---|---|---|---|",
        ];
        foreach (var (kind, megabytes) in options.Kinds.SelectMany(_ => options.Megabytes, ValueTuple.Create))
        {
            var imports = options.Steps.Contains(BulkStep.Import);
            var data = await BulkData.CreateAsync(kind, megabytes, imports, Path.Combine(folder, "source"));
            var results = Array.ConvertAll(programs, _ => new List<BulkResult>());
            for (var round = 0; round < options.Rounds; round++)
            {
                foreach (var (place, program) in round % 2 == 0 ? programs.Index() : programs.Index().Reverse())
                {
                    await log.WriteLineAsync($"{data}, {(place == 0 ? "now" : "before")}:");
                    var directory = Path.Combine(folder, "round");
                    results[place].AddRange(await new BulkRound(options, data, program, directory, log).RunAsync());
                    Directory.Delete(directory, recursive: true);
                }
            }

            Directory.Delete(data.Folder, recursive: true);
            var baseline = Median(results[0], result => result.BaselineRate).BaselineRate;
            lines.Add(Invariant($"| {data} | Baseline | {data.Bytes / 1e6 / baseline:f1} | {baseline:f0} | | | |"));
            lines.AddRange(results[0].Select(result => result.Step).Distinct().Order()
                .Select(step => RowOf(step, baseline, results)));
        }

        lines.ForEach(output.WriteLine);
    }

    private static string RowOf(BulkStep step, double baseline, List<BulkResult>[] results)
    {
        var medians = Array.ConvertAll(
            results, rounds => Median(rounds.FindAll(result => result.Step == step), result => result.Rate));
        var now = medians[0];
        var (ratio, remark) = medians is [_, var before]
            ? (Invariant($"{now.Rate / before.Rate:f1}"), before.Remark is null ? "" : $" (before: {before.Remark})")
            : ("", "");
        return Invariant($"| | {step} | {now.Seconds:f1} | {now.Rate:f0} | {now.Rate / baseline:p0} ")
            + $"| {ratio} | {now.Remark}{remark} |";
    }

    private static BulkResult Median(List<BulkResult> results, Func<BulkResult, double> by) =>
        results.OrderBy(by).ElementAt(results.Count / 2);

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}

/// <summary>What one step has taken in one round.</summary>
/// <param name="Bytes">The keys and values that the step has handled, each counted once.</param>
/// <param name="BaselineRate">The baseline's rate in the same round, in MB/s.</param>
internal sealed record BulkResult(BulkStep Step, long Bytes, double Seconds, double BaselineRate, string? Remark)
{
    public double Rate => Bytes / 1e6 / Seconds;
}
