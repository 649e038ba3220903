using System.Diagnostics;
using System.Net.Http.Json;
using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.EndToEnd.Benchmarks.Gaps;

namespace ShardedKv.EndToEnd.Benchmarks.Shops;

/// <summary>Checks the shop's persistent actors and its projection under faults.</summary>
internal static class OrdersRun
{
    public const string Usage = """
        orders [--minutes 10] [--data DIR] [--seed N]
        Customers order from three shops while shops are killed, paused and partitioned, and shards move. Then all shops
        are killed and started again. Every order must replay its acknowledged events once and in order, and the
        projection must match the orders; otherwise the exit code is 1. DIR keeps the data and logs, and must be new.
        It needs Linux and root.
        """;

    private const int Shops = 3;
    private const int Customers = 24;
    private const int FaultsShownMax = 20;

    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(60);

    public static async Task<int> RunAsync(BankOptions options, TextWriter output, TextWriter progress)
    {
        using var temporary = new TestFolder(Environment.CurrentDirectory);
        using var network = new TestNetwork(Shops);
        var folder = Directory.CreateDirectory(options.Directory ?? temporary.Path).FullName;
        ShopProcess[] shops = [.. Enumerable.Range(1, Shops).Select(number => new ShopProcess(number, Shops, folder, ShardMover.Setting))];
        try
        {
            await StartAsync(shops);
            Uri[] addresses = [.. shops.Select(shop => shop.Address)];
            OrderingCustomer[] customers = [.. Enumerable.Range(0, Customers).Select(number => new OrderingCustomer(addresses, number))];
            var faults = new ShopFaults(shops, new Random(options.Seed));
            using var end = new CancellationTokenSource(options.Time);
            await Task.WhenAll(customers.Select(customer => Task.Run(() => customer.RunAsync(end.Token)))
                .Append(faults.RunAsync(progress, end.Token)));
            var moves = shops.Sum(shop => shop.Lines.Count(line => line == ShardMover.Moved));
            await output.WriteLineAsync(
                $"Seed {options.Seed}: {customers.Sum(customer => customer.Answered)} acknowledged events, {faults.Summary}, {moves} moves");

            await Task.WhenAll(shops.Select(shop => shop.EndAsync(Signals.Kill)));
            await StartAsync(shops);
            var found = await CheckAsync(customers, addresses[0]);
            found.Take(FaultsShownMax).ToList().ForEach(output.WriteLine);
            await output.WriteLineAsync(found.Count == 0
                ? "Every acknowledged event was replayed once and in order, and the projection matches."
                : $"{found.Count} checks have failed.");
            return found.Count == 0 ? 0 : 1;
        }
        finally
        {
            foreach (var (place, shop) in shops.Index())
            {
                shop.Dispose();
                await File.WriteAllLinesAsync(Path.Combine(folder, $"shop{place + 1}.log"), shop.Lines);
            }
        }
    }

    private static Task StartAsync(ShopProcess[] shops)
    {
        Array.ForEach(shops, shop => shop.Start());
        return Task.WhenAll(shops.Select(shop => shop.OpenAsync()));
    }

    /// <returns>How the orders and the projection differ from what was acknowledged.</returns>
    public static async Task<List<string>> CheckAsync(OrderingCustomer[] customers, Uri shop)
    {
        var faults = new System.Collections.Concurrent.ConcurrentQueue<string>();
        var orders = (await Task.WhenAll(customers.Select(customer => customer.CheckAsync(faults.Enqueue))))
            .SelectMany(counts => counts).ToDictionary();
        using var http = new HttpClient();
        var began = Stopwatch.GetTimestamp();
        Dictionary<string, int> sales;
        do
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
            sales = (await http.GetFromJsonAsync<Dictionary<string, int>>(new Uri(shop, "/sales")))!;
        }
        while (sales.Values.Sum() < orders.Values.Sum() && Stopwatch.GetElapsedTime(began) < CatchUpMax);
        return
        [
            .. faults,
            .. from order in orders.Keys.Union(sales.Keys)
               let items = orders.GetValueOrDefault(order)
               let counted = sales.GetValueOrDefault(order)
               where items != counted
               select $"Order {order} has {items} items, but the projection counts {counted}.",
        ];
    }
}
