using System.Globalization;
using System.Runtime.InteropServices;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Operations;
using ShardedKv.EndToEnd.Benchmarks.Gaps;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>Clients whose money, numbers and patience say whether the store keeps its word, while its nodes are killed, stand still, are cut off and have wrong clocks.</summary>
internal static class BankRun
{
    private static readonly TimeSpan Between = TimeSpan.FromSeconds(10);

    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(BankOptions options, TextWriter output)
    {
        using var stop = new CancellationTokenSource();
        using var interrupted = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        var folder = options.Directory ?? Path.Combine(Environment.CurrentDirectory, $"skv-bank-{Guid.NewGuid():n}");
        Directory.CreateDirectory(folder);
        IReadOnlyList<string> faults;
        using (var log = new StreamWriter(Path.Combine(folder, "bank.log"), append: true) { AutoFlush = true })
        {
            var story = new Story(log, output);
            await RunAsync(options, folder, story, stop.Token);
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

    private static async Task RunAsync(BankOptions options, string folder, Story story, CancellationToken stop)
    {
        using var network = new TestNetwork(BankNode.Count);
        BankNode[] nodes = [.. Enumerable.Range(1, BankNode.Count).Select(number => new BankNode(number, folder))];
        using var asked = new StatusClient(() => $"see {folder}");
        try
        {
            story.Say($"--seed {options.Seed}{(FakedClock.Library is null ? "; libfaketime is missing: clocks stay as they are" : "")}");
            Array.ForEach(nodes, node => node.Start());
            await Task.WhenAll(nodes.Select(node => node.IsReadyAsync())).WaitAsync(stop);
            var status = await asked.WaitForAsync(nodes[0].Address, "all groups have leaders", StatusClient.HasLeaders).WaitAsync(stop);
            await RunAsync(options, nodes, status, story, stop);
            await SettlesAsync(asked, nodes, story);
            await Task.WhenAll(nodes.Select(node => StopAsync(node, story)));
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            story.Say("stopped before the clients had begun");
        }
        finally
        {
            Array.ForEach(nodes, node => node.Dispose());
        }
    }

    private static async Task RunAsync(BankOptions options, BankNode[] nodes, ClusterStatus status, Story story, CancellationToken stop)
    {
        var outages = new Outages();
        var waits = new Waits(outages, story);
        var accounts = new Accounts(status.Shards);
        using var clients = new BankClients([.. nodes.Select(node => node.Address)], accounts, waits, options.Seed, story);
        var isNew = await accounts.OpenAsync(clients.Client());
        story.Say($"{accounts.Keys.Count} accounts {(isNew ? "are opened" : "were there before")}, with {accounts.Sum} together");

        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        end.CancelAfter(options.Time);
        var faults = new BankFaults(nodes, outages, new Random(options.Seed + 1_000), story);
        var moves = new RandomMoves(clients.Client(), status, new Random(options.Seed + 1_001), story);
        var clocks = new ClockSteps(nodes, new Random(options.Seed + 1_002), story);
        var disturbing = Task.WhenAll(faults.RunAsync(end.Token), moves.RunAsync(end.Token), clocks.RunAsync(end.Token));
        var asking = clients.RunAsync(end.Token);
        while (await Pauses.PassAsync((int)Between.TotalMilliseconds, end.Token))
        {
            story.Say($"{clients.Summary}, longest wait {Seconds(waits.TakeLongest())}; {faults.Now}");
        }

        try
        {
            await Task.WhenAll(disturbing, asking);
            await clients.CheckAsync();
        }
        catch (OperationCanceledException)
        {
            waits.Close();
        }

        var (longest, what) = waits.Ever;
        story.Say($"{clients.Summary}; {clients.Details}");
        story.Say($"nodes: {faults.Summary}; {moves.Done} moves of shards, {clocks.Done} clocks set");
        story.Say($"the longest wait while a majority was there: {Seconds(longest)}, {what}");
    }

    /// <summary>No shard is left on its way.</summary>
    private static async Task SettlesAsync(StatusClient asked, BankNode[] nodes, Story story)
    {
        try
        {
            await asked.WaitForAsync(nodes[0].Address, "all shards are where they belong", now => now.PendingOperations == 0 && Settling.Missing(now, now.ConfigurationNumber, []) is null);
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

    private static string Seconds(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.0} s");
}
