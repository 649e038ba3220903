using System.Diagnostics;
using System.Net;
using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.EndToEnd.Benchmarks.Gaps;
using ShardedKv.EndToEnd.Benchmarks.Shops;

namespace ShardedKv.EndToEnd.Benchmarks.Jobs;

/// <summary>Checks the shop's reminders, projections and indexes under faults.</summary>
internal sealed class JobsRun(ShopProcess[] shops, string folder, TextWriter output)
{
    public const string Usage = """
        job-faults [--minutes 10] [--data DIR] [--seed N]
        Customers place orders and pay some, while shops are killed, paused and partitioned, and shards move. Each half
        of the time begins with a rollout that adds an index, and between them all disks are lost and a backup is
        restored. Every unpaid order must expire, none early, and the projections and indexes must equal a recount;
        otherwise the exit code is 1. DIR keeps the data and logs, and must be new. It needs Linux and root.
        """;

    private const int Shops = 3;
    private const int Customers = 6;

    public static async Task<int> RunAsync(BankOptions options, TextWriter output)
    {
        using var temporary = new TestFolder(Environment.CurrentDirectory);
        using var network = new TestNetwork(Shops);
        var folder = Directory.CreateDirectory(options.Directory ?? temporary.Path).FullName;
        string[] settings =
        [
            ShardMover.Setting, .. JobsInsider.SettingsFor(folder), "--TimeToPay=0:00:20",
            $"--Store:Settings:backup.target={Directory.CreateDirectory(Path.Combine(folder, "backups")).FullName}",
            "--Store:Settings:backup.interval=30s", "--Store:Settings:backup.restore-on-start=on",
        ];
        ShopProcess[] shops =
            [.. Enumerable.Range(1, Shops).Select(one => new ShopProcess(one, Shops, folder, settings))];
        try
        {
            return await new JobsRun(shops, folder, output).PassesAsync(options) ? 0 : 1;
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

    private async Task<bool> PassesAsync(BankOptions options)
    {
        var faults = new ShopFaults(shops, new Random(options.Seed));
        JobsInsider.Release(folder, 0);
        await ServeAsync(faults, release: 1, options.Time / 2);
        await output.WriteLineAsync("All disks are lost.");
        await Task.WhenAll(shops.Select(shop => shop.EndAsync(Signals.Kill)));
        Array.ForEach(Directory.GetDirectories(folder, "shop?"), disk => Directory.Delete(disk, recursive: true));
        await ServeAsync(faults, release: 2, options.Time / 2);

        var moves = shops.Sum(shop => shop.Lines.Count(line => line == ShardMover.Moved));
        var refused = shops.Sum(shop => shop.Lines.Count(line => line == JobsInsider.Refused));
        await output.WriteLineAsync(
            $"Seed {options.Seed}: {faults.Summary}, {moves} moves, 2 rollouts with {refused} refused puts, 1 restore");
        await File.WriteAllTextAsync(Path.Combine(folder, JobsInsider.CheckFile), "");
        var (since, verdict) = (Stopwatch.StartNew(), "No shop has checked.");
        while (!verdict.StartsWith(JobsInsider.Passed, StringComparison.Ordinal) && since.Elapsed.TotalMinutes < 3)
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
            verdict =
                shops[0].Lines.LastOrDefault(line => line.StartsWith("Check ", StringComparison.Ordinal), verdict);
        }

        await output.WriteLineAsync(verdict);
        return verdict.StartsWith(JobsInsider.Passed, StringComparison.Ordinal);
    }

    private async Task ServeAsync(ShopFaults faults, byte release, TimeSpan time)
    {
        Array.ForEach(shops, shop => shop.Start());
        await Task.WhenAll(shops.Select(shop => shop.OpenAsync()));
        using var end = new CancellationTokenSource(time);
        Uri[] addresses = [.. shops.Select(shop => shop.Address)];
        var customers = Task.WhenAll(Enumerable.Range(0, Customers)
            .Select(number =>
                Task.Run(() => new PayingCustomer(addresses, number, $"r{release}c{number}").RunAsync(end.Token))));
        await Task.Delay(TimeSpan.FromSeconds(10));
        JobsInsider.Release(folder, release);
        foreach (var shop in shops)
        {
            await shop.EndAsync(Signals.Terminate);
            shop.Start();
            await shop.OpenAsync();
        }

        await Task.WhenAll(customers, faults.RunAsync(output, end.Token));
    }

    /// <summary>Places one order after the other, and pays every second one.</summary>
    private sealed class PayingCustomer(Uri[] shops, int number, string name) : Customer(shops, number)
    {
        protected override async Task<bool> AskAsync(int request, CancellationToken closing)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), closing);
            var order = new Uri(Shop, $"/orders/{name}-{request}/");
            return await IsAnsweredAsync(Http.PutAsync(new Uri(order, $"1/product{request % 7}"), null, closing))
                && await IsAnsweredAsync(Http.PostAsync(new Uri(order, $"checkout/{name}"), null, closing))
                && (request % 2 == 0
                    || await IsAnsweredAsync(Http.PostAsync(new Uri(order, "payment"), null, closing)));
        }

        private static async Task<bool> IsAnsweredAsync(Task<HttpResponseMessage> call)
        {
            using var answer = await call;
            return answer.StatusCode is HttpStatusCode.NoContent or HttpStatusCode.Conflict;
        }
    }
}
