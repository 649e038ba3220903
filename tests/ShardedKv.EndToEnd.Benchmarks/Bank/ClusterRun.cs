using System.Runtime.InteropServices;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Operations;
using ShardedKv.EndToEnd.Benchmarks.Gaps;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>Starts nodes in their own network, runs a workload against them, stops them and reports the verdict.
/// </summary>
internal static class ClusterRun
{
    /// <summary>Runs clients and faults, and tells the story what went wrong. It leaves all nodes running.</summary>
    public delegate Task Workload(
        BankNode[] nodes, ClusterStatus status, string folder, Story story, CancellationToken stop);

    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(
        string name, BankOptions options, Workload workload, TextWriter output, ClusterShape? shape = null)
    {
        using var stop = new CancellationTokenSource();
        using var interrupted = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        var folder = options.Directory ?? Path.Combine(Environment.CurrentDirectory, $"skv-{name}-{Guid.NewGuid():n}");
        Directory.CreateDirectory(folder);
        IReadOnlyList<string> faults;
        using (var log = new StreamWriter(Path.Combine(folder, $"{name}.log"), append: true) { AutoFlush = true })
        {
            var story = new Story(log, output);
            await RunAsync(options, shape ?? new ClusterShape(), workload, folder, story, stop.Token);
            faults = story.Faults;
        }

        if (faults.Count == 0)
        {
            output.WriteLine("All properties held.");
            if (options.Directory is null)
            {
                Directory.Delete(folder, recursive: true);
            }

            return 0;
        }

        output.WriteLine($"These did not hold:\n    {string.Join("\n    ", faults)}\nData and logs are in {folder}");
        return 1;

        void Stop(PosixSignalContext context)
        {
            context.Cancel = true;
            stop.Cancel();
        }
    }

    private static async Task RunAsync(
        BankOptions options, ClusterShape shape, Workload workload, string folder, Story story, CancellationToken stop)
    {
        using var network = new TestNetwork(shape.Nodes);
        BankNode[] nodes =
            [.. Enumerable.Range(1, shape.Nodes).Select(number => new BankNode(number, folder, story, shape))];
        using var asked = new StatusClient(() => $"see {folder}");
        try
        {
            story.Say($"--seed {options.Seed}{(FakedClock.Library is null ? "; libfaketime is missing: clocks stay as they are" : "")}");
            Array.ForEach(nodes, node => node.Start());
            await Task.WhenAll(nodes.Select(node => node.IsReadyAsync(stop))).WaitAsync(shape.StartMax, stop);
            var status = await asked.WaitForAsync(
                nodes[0].Address, "all groups have leaders", StatusClient.HasLeaders).WaitAsync(stop);
            await workload(nodes, status, folder, story, stop);
            await SettlesAsync(asked, nodes, story);
            await Task.WhenAll(nodes.Select(node => StopAsync(node, story)));
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            story.Say("stopped before the end");
        }
        finally
        {
            Array.ForEach(nodes, node => node.Dispose());
        }
    }

    /// <summary>No shard is left on its way.</summary>
    private static async Task SettlesAsync(StatusClient asked, BankNode[] nodes, Story story)
    {
        try
        {
            await asked.WaitForAsync(nodes[0].Address, "all shards are where they belong",
                now => now.PendingOperations == 0 && Settling.Missing(now, now.ConfigurationNumber, []) is null);
        }
        catch (TimeoutException late)
        {
            story.DidNotHold("some shards did not get where they belong after the faults had ended", late.Message);
        }
    }

    /// <summary>In order, so that the next run finds everything.</summary>
    private static async Task StopAsync(BankNode node, Story story)
    {
        try
        {
            await node.StopAsync();
        }
        catch (TimeoutException)
        {
            story.DidNotHold($"{node} did not stop in time");
        }
    }
}
