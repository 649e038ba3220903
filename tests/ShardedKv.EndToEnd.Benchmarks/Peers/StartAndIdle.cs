using System.Diagnostics;
using System.Globalization;
using ShardedKv.EndToEnd.Benchmarks.Growth;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>How soon three embedded nodes are fast, and what nodes cost while nobody uses them.</summary>
internal static class StartAndIdle
{
    private const int Windows = 24;
    private const int IdleGroups = 1_000;

    /// <summary>The smallest cluster whose groups sleep.</summary>
    private const int FewGroups = 32;

    private static readonly TimeSpan Window = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(150);
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(30);

    private static readonly (string Name, string Value)[] Choices = [("DOTNET_TieredPGO", "1"), ("DOTNET_TieredPGO", "0")];

    public static async Task MeasureStartAsync(Build build, TestFolder folder, TextWriter output)
    {
        foreach (var (place, choice) in Choices.Index())
        {
            var since = Stopwatch.StartNew();
            using var nodes = await EmbeddedNodes.StartAsync(build, folder.Sub($"start-{place}-{build.Name}"), choice);
            var firstAnswer = since.Elapsed;
            List<double> rates = [];
            while (rates.Count < Windows)
            {
                rates.Add((await nodes.First.RunAsync(new LoadOrder("request-put", 256, Window))).PerSecond);
            }

            var full = rates.TakeLast(Windows / 4).Average();
            var fastAfter = (rates.FindIndex(rate => rate >= 0.8 * full) + 1) * Window;
            await output.WriteLineAsync(string.Create(
                CultureInfo.InvariantCulture,
                $"{build.Name}: With {choice.Name}={choice.Value}, each node has answered a put after "
                + $"{firstAnswer.TotalSeconds:0.0} s. "
                + $"After {fastAfter.TotalSeconds:0} s of load the nodes reach 80 % of their final {full:n0} puts/s. "
                + $"Puts/s in each {Window.TotalSeconds:0} s: {string.Join(' ', rates.Select(rate => $"{rate:0}"))}"));
        }
    }

    /// <summary>A cluster with few groups runs beside the large one, to show what a node costs without them.</summary>
    public static async Task MeasureIdleAsync(Build build, TestFolder folder, TextWriter output)
    {
        using var few = Idle(build, FewGroups, folder);
        using var many = Idle(build, IdleGroups, folder);
        await few.StartAsync();
        var startedAfter = await many.StartAsync();
        await Task.Delay(SettlingTime);
        var costs = await Task.WhenAll(CostOfNodeAsync(many), CostOfNodeAsync(few));
        await output.WriteLineAsync(string.Create(
            CultureInfo.InvariantCulture,
            $"{build.Name}: {IdleGroups:n0} groups are created in {startedAfter.TotalSeconds:0} s. While they are "
            + $"idle, each of three stand-alone nodes takes {costs[0]}. With {FewGroups} groups it takes {costs[1]}."));
    }

    private static SkvStore Idle(Build build, int groups, TestFolder folder) =>
        new("idle", 0, 3, folder.Sub($"idle-{groups}-{build.Name}"), build.Skv, $"groups = {groups}, shards = 1024");

    private static async Task<string> CostOfNodeAsync(SkvStore nodes)
    {
        var before = ProcessCosts.Of(nodes.ProcessIds);
        await Task.Delay(IdleTime);
        var after = ProcessCosts.Of(nodes.ProcessIds);
        var share = (after.Microseconds - before.Microseconds) / IdleTime.TotalMicroseconds / 3;
        var mapped = nodes.ProcessIds.Sum(ProcessCosts.MappedBytes);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{100 * share:0.0} % of a core and {after.Resident / 3 >> 20} MiB, of which {mapped / 3 >> 20} MiB are "
            + $"mapped program files");
    }
}
