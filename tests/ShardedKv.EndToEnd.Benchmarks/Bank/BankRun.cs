using System.Globalization;
using ShardedKv.Actors.Status;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>Clients whose money, numbers and patience say whether the store keeps its word, while its nodes are killed, stand still, are cut off and have wrong clocks.</summary>
internal static class BankRun
{
    private static readonly TimeSpan Between = TimeSpan.FromSeconds(10);

    /// <returns>The exit code.</returns>
    public static Task<int> RunAsync(BankOptions options, TextWriter output) => ClusterRun.RunAsync(
        "bank", options, (nodes, status, _, story, stop) => RunAsync(options, nodes, status, story, stop), output);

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

    private static string Seconds(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.0} s");
}
