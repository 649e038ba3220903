using System.Diagnostics;
using ShardedKv.EndToEnd.Benchmarks.Shops;

namespace ShardedKv.EndToEnd.Benchmarks.Rollouts;

/// <summary>Checks that ordinary deployments of the shop lose no event and keep no customer waiting.</summary>
internal sealed class RolloutsRun(RolloutOptions options, ShopDeployment shops, TextWriter output)
{
    private const int Customers = 4;
    private const int FaultsShownMax = 20;

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    private readonly List<(string Name, long From, long To)> _stages = [];

    public static async Task<int> RunAsync(RolloutOptions options, TextWriter output)
    {
        using var temporary = new TestFolder(Environment.CurrentDirectory);
        using var shops = new ShopDeployment(Directory.CreateDirectory(options.Directory ?? temporary.Path).FullName);
        List<string> faults;
        try
        {
            faults = await new RolloutsRun(options, shops, output).RunAsync();
        }
        catch (Exception failure)
            when (failure is InvalidOperationException or TimeoutException or HttpRequestException)
        {
            faults = [.. shops.Faults, failure.Message];
        }

        faults.Take(FaultsShownMax).ToList().ForEach(output.WriteLine);
        await output.WriteLineAsync(faults.Count == 0
            ? "Every acknowledged event was replayed once and in order, and no customer waited more than 5 s."
            : $"{faults.Count} checks have failed.");
        return faults.Count == 0 ? 0 : 1;
    }

    private async Task<List<string>> RunAsync()
    {
        var since = Stopwatch.StartNew();
        await shops.AddAsync(ShopDeployment.Size, isTemporary: options.Rollouts < 2);
        await output.WriteLineAsync($"Three shops are ready after {since.Elapsed.TotalSeconds:f1} s.");
        var filled = await shops.Serving[0].AskAsync($"fill {options.Megabytes}");
        await output.WriteLineAsync($"They hold {filled} MB of events after {since.Elapsed.TotalSeconds:f1} s.");
        await MeasureAsync("start");

        OrderingCustomer[] customers =
            [.. Enumerable.Range(0, Customers).Select(number => new OrderingCustomer(shops.Targets, number))];
        using var closing = new CancellationTokenSource();
        var ordering = Task.WhenAll(customers.Select(customer => Task.Run(() => customer.RunAsync(closing.Token))));
        try
        {
            await DeployAsync();
        }
        finally
        {
            await closing.CancelAsync();
            await ordering;
        }

        await Task.WhenAll(customers.Select(customer => customer.FinishAsync()));
        await MeasureAsync("end");
        List<string> faults = [.. shops.Faults, .. await JudgeWaitsAsync(customers)];
        await output.WriteLineAsync(
            $"{customers.Sum(customer => customer.Answered)} events of orders were acknowledged.");
        var whole = await shops.Serving[0].AskAsync($"replay {options.Megabytes}");
        if (whole != $"{options.Megabytes}")
        {
            faults.Add($"The replay of the first {options.Megabytes} MB of events has found: {whole}");
        }

        return [.. faults, .. await OrdersRun.CheckAsync(customers, shops.Serving[0].Address)];
    }

    private async Task DeployAsync()
    {
        var stepwise = options.Rollouts / 2;
        for (var number = 1; number <= options.Rollouts; number++)
        {
            // The last stepwise rollout still stops hosts with default settings, and brings the temporary ones.
            var (overlaps, isTemporary) = (number > stepwise, number >= stepwise);
            await StageAsync(
                $"Rollout {number} ({(overlaps ? "overlapping" : "stepwise")})",
                () => shops.RollAsync(overlaps, isTemporary));
        }

        await StageAsync("Scaling to six", () => shops.AddAsync(ShopDeployment.Size, isTemporary: true));
        if (options.Spreads)
        {
            await StageAsync("Spreading the shards", () => shops.Serving[0].AskAsync("spread"));
        }

        await StageAsync("Scaling to three", async () =>
        {
            foreach (var together in Enumerable.Range(0, ShopDeployment.Size).Chunk(options.ScaleInBy))
            {
                await Task.WhenAll(together.Select(_ => shops.StopOldestAsync()));
            }

            await Task.WhenAll(shops.Serving.Select(host => host.HealthyAsync()));
        });
    }

    private async Task StageAsync(string name, Func<Task> run)
    {
        var from = Stopwatch.GetTimestamp();
        shops.Stops.Clear();
        await run();
        _stages.Add((name, from, Stopwatch.GetTimestamp()));
        var stops = string.Join(", ", shops.Stops.Select(time => $"{time.TotalSeconds:f1}"));
        await output.WriteLineAsync(
            $"{DateTime.UtcNow:T} {name} took {Stopwatch.GetElapsedTime(from).TotalSeconds:f1} s."
            + (stops.Length == 0 ? "" : $" Its hosts ended {stops} s after SIGTERM."));
    }

    private async Task<List<string>> JudgeWaitsAsync(OrderingCustomer[] customers)
    {
        foreach (var (name, from, to) in _stages)
        {
            var (start, length) = LongestWait(from, to);
            var began = DateTime.UtcNow - Stopwatch.GetElapsedTime(start);
            await output.WriteLineAsync($"{name}: the longest wait was {length.TotalSeconds:f1} s, from {began:T}.");
        }

        // A wait can span two stages.
        var longest = LongestWait(_stages[0].From, _stages[^1].To).Length;
        await output.WriteLineAsync($"The longest wait of all, with its retries, was {longest.TotalSeconds:f1} s.");
        return longest > WaitMax ? [$"A customer has waited more than {WaitMax.TotalSeconds} s."] : [];

        (long Start, TimeSpan Length) LongestWait(long from, long to) =>
            customers.SelectMany(customer => customer.Gaps(from, to)).MaxBy(gap => gap.Length);
    }

    private async Task MeasureAsync(string when)
    {
        foreach (var host in shops.Serving)
        {
            await output.WriteLineAsync($"At the {when}, {host.Name}: {await host.AskAsync("measure")}");
        }
    }
}
