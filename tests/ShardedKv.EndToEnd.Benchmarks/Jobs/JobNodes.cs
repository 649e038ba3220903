using System.Diagnostics;
using Akka.Actor;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Actors;
using ShardedKv.EndToEnd.Benchmarks.Journals;
using ShardedKv.EndToEnd.Benchmarks.Peers;

namespace ShardedKv.EndToEnd.Benchmarks.Jobs;

/// <summary>Runs a measurement at one of three embedded nodes. The other two are child processes.</summary>
internal static class JobNodes
{
    public static string Memory =>
        $"live heap {GC.GetTotalMemory(forceFullCollection: true) >> 20} MiB here, "
        + $"{ProcessCosts.Of(Environment.ProcessId).Resident >> 20} MiB resident in all three";

    public static async Task RunAsync(Func<ActorSystem, Task> measure)
    {
        using var data = new TestFolder(Environment.CurrentDirectory);
        var folder = data.Path;
        var port = FreePorts.Blocks(JournalNode.Nodes).Http;
        var others = Enumerable.Range(2, JournalNode.Nodes - 1)
            .Select(node => Process.Start(
                new ProcessStartInfo(Environment.ProcessPath!, [JournalNode.Command, $"{node}", folder, $"{port}", ""])
                { RedirectStandardInput = true })!)
            .ToList();
        try
        {
            using var host = await JournalNode.StartAsync(1, folder, port, "");
            var system = host.Services.GetRequiredService<ActorSystem>();
            await ShardedKvExtension.Get(system).Store.WithTimeout(TimeSpan.FromMinutes(1)).WaitUntilReadyAsync();
            await measure(system);
            await host.StopAsync();
        }
        finally
        {
            others.ForEach(other => other.Kill());
            others.ForEach(other => other.WaitForExit());
        }
    }

    public static async Task<string> RateAsync(int count, Func<Task> work)
    {
        var time = Stopwatch.StartNew();
        await work();
        return $"{count / time.Elapsed.TotalSeconds:N0} a second";
    }

    public static Task ForAsync(int count, int callers, Func<int, Task> call) => Parallel.ForAsync(
        0, count, new ParallelOptions { MaxDegreeOfParallelism = callers }, (number, _) => new(call(number)));
}
