using System.Security.Cryptography;
using ShardedKv.Backups.Restoring;
using ShardedKv.Backups.Single;
using ShardedKv.Core.Keys;
using Xunit.Abstractions;

namespace ShardedKv.EndToEnd.Tests;

public sealed class ShopRestoreTests(ITestOutputHelper output)
{
    private const int Orders = 20_000;

    /// <summary>With its checkout, an order has one event more.</summary>
    private const int ItemsEach = 9;

    [Fact]
    public async Task The_backup_of_200_000_events_makes_a_running_shop_an_exact_copy()
    {
        using var folder = new TestFolder();
        var sales = $$"""{"book":{{(Orders * ItemsEach) + 1}}}""";
        using (var source = await OpenAsync("source", 1))
        {
            await Parallel.ForAsync(0, Orders, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (order, _) =>
            {
                foreach (var line in Enumerable.Range(0, ItemsEach))
                {
                    await source.SendAsync(HttpMethod.Put, 0, $"orders/{order}/{line}/book");
                }

                await source.SendAsync(HttpMethod.Post, 0, $"orders/{order}/checkout/c{order % 1_000}");
            });
            await source.SendAsync(HttpMethod.Put, 0, "orders/last/1/book");
            await source.SendAsync(HttpMethod.Post, 0, "orders/last/checkout/bob");
            await source.SalesAreAsync(sales);
            await IsBilledAsync(source, "bob", "last");
            await SkvAsync(source, "backup", "--out", folder.Sub("backup"));
        }

        var expected = await DataOfAsync(folder.Sub("backup"));
        foreach (var instances in (int[])[1, 3])
        {
            using var copy = await OpenAsync($"copy of {instances}", instances);
            await copy.UntilAsync("the projections run", async () =>
                (await SkvAsync(copy, "projections")).Contains("billing", StringComparison.Ordinal));

            output.WriteLine(await SkvAsync(copy, "restore", "--from", folder.Sub("backup")));

            Assert.Equal(sales, await copy.GetAsync(instances - 1, "sales"));
            await SkvAsync(copy, "backup", "--out", folder.Sub($"backup of {instances}"));
            Assert.Equal(expected, await DataOfAsync(folder.Sub($"backup of {instances}")));
            Assert.Contains("c17", await copy.GetAsync(0, "orders/17"), StringComparison.Ordinal);
            await copy.SendAsync(HttpMethod.Put, null, "orders/new/1/book");
            await copy.SendAsync(HttpMethod.Post, null, "orders/new/checkout/ann");
            await copy.SalesAreAsync($$"""{"book":{{(Orders * ItemsEach) + 2}}}""");
            await IsBilledAsync(copy, "ann", "new");
            Assert.DoesNotContain("projection", await SkvAsync(copy, "health"), StringComparison.Ordinal);
        }

        async Task<TestShops> OpenAsync(string disks, int instances)
        {
            var shops = new TestShops(
                folder.Sub(disks), "--Console=true", "--TimeToPay=1.00:00:00", "--SnapshotEvery=0")
            {
                Instances = instances,
            };
            try
            {
                await shops.OpenAsync(TestShops.Built);
                return shops;
            }
            catch
            {
                shops.Dispose();
                throw;
            }
        }
    }

    [SkippableFact]
    public async Task The_shop_loses_all_its_disks_and_comes_back_from_S3_with_its_projection()
    {
        Skip.IfNot(S3Server.IsInstalled, S3Server.Missing);
        using var folder = new TestFolder();
        await using var s3 = await S3Server.StartAsync(folder.Sub("s3"));
        await File.WriteAllTextAsync(folder.Sub("key"), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));

        // The settings are the same at the first start and after the disaster.
        using var shops = new TestShops(
            folder.Sub("disks"),
            $"--Store:Settings:backup.target={s3.Target}",
            $"--Store:Settings:backup.encryption-key-file={folder.Sub("key")}",
            "--Store:Settings:backup.interval=1s",
            "--Store:Settings:backup.write-hold-max=1s",
            "--Store:Settings:backup.restore-on-start=on");
        S3Server.Credentials.ToList().ForEach(pair => shops.Environment[pair.Key] = pair.Value);
        await shops.OpenAsync(TestShops.Built);
        await shops.SendAsync(HttpMethod.Put, 0, "carts/17/1?product=lamp");
        await shops.SendAsync(HttpMethod.Put, 1, "orders/42/1/book");
        await shops.SendAsync(HttpMethod.Post, 2, "orders/42/shipment");
        await shops.SendAsync(HttpMethod.Put, 0, "orders/43/1/book");
        await shops.SalesAreAsync("""{"book":2}""");

        // The next point may have been begun already, and its predecessor's line may still be on its way here.
        var points = Points();
        await shops.UntilAsync("the orders are backed up", () => Task.FromResult(Points() >= points + 3));
        shops.Kill();
        Directory.Delete(folder.Sub("disks"), recursive: true);
        await shops.OpenAsync(TestShops.Built);

        Assert.Equal("""{"Products":{"1":"lamp"}}""", await shops.GetAsync(1, "carts/17"));
        Assert.Equal(
            """{"items":[{"line":"1","product":"book"}],"isShipped":true}""", await shops.GetAsync(2, "orders/42"));
        await shops.SendAsync(HttpMethod.Put, 1, "orders/43/1/book");
        await shops.SendAsync(HttpMethod.Put, 1, "orders/43/2/pen");
        await shops.SalesAreAsync("""{"book":2,"pen":1}""");

        int Points() => shops.Lines.Count(line => line.Contains("Backed up", StringComparison.Ordinal));
    }

    private static Task IsBilledAsync(TestShops shops, string customer, string order) => shops.UntilAsync(
        $"the order {order} is billed",
        async () =>
            (await shops.GetAsync(0, $"customers/{customer}/orders")).Contains(order, StringComparison.Ordinal));

    private static async Task<string> SkvAsync(TestShops shops, params string[] arguments)
    {
        var (code, printed, errors) = await SkvProcess.RunAsync([.. arguments, "-a", $"{shops.Address(0, "store/")}"]);
        Assert.True(code == 0, errors + printed);
        return printed;
    }

    /// <summary>All rows with their revisions, except for the outboxes and the other notes that jobs keep rewriting.
    /// </summary>
    private static async Task<List<string>> DataOfAsync(string directory)
    {
        var backup = BackupDirectory.Open(directory).Read();
        var rows = await backup.Shards.Keys.ToAsyncEnumerable().SelectMany(shard => backup.ReadAsync(shard, default))
            .SelectMany(block => block.Where(row => !IsNote(row.Key))
                .Select(row => $"{row.Key} {row.Revision} {Convert.ToHexString(row.Value.Span)}").ToList())
            .ToListAsync();
        return [.. rows.Order(StringComparer.Ordinal)];

        static bool IsNote(Key key) => ApplicationKey.TryRead(key, out var read)
            && !read.IsOfQueue && read.Kind is 'c' or 'o' or 'q' or 'r' or 'x';
    }
}
