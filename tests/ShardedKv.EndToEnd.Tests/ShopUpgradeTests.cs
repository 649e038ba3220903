using System.Text.Json.Nodes;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Rolls back an application with sharded entities, persistent actors, projections, reminders and a
/// collection. SKV_OLDER_SHOP names the folder with the last release's build of the shop.</summary>
public sealed class ShopUpgradeTests
{
    private const int OrdersPerRelease = 10;
    private const int Customers = 4;

    private static readonly string Older = Environment.GetEnvironmentVariable("SKV_OLDER_SHOP") ?? TestShops.Built;

    [Fact]
    public async Task The_shop_is_upgraded_and_rolled_back_while_it_takes_orders()
    {
        using var folder = new TestFolder();

        // Reminders that one release sets are mostly due when the other one runs. The shop of 779c931f reads no
        // snapshots.
        using var shops = new TestShops(folder.Sub("disks"), "--TimeToPay=0:00:20", "--SnapshotEvery=0");
        await shops.OpenAsync(Older);
        var (orders, paid) = (0, new HashSet<int>());
        await OrderDuringAsync(Task.CompletedTask);
        await OrderDuringAsync(shops.ChangeToAsync(TestShops.Built));
        await OrderDuringAsync(shops.ChangeToAsync(Older));

        Assert.NotEmpty(paid);
        await shops.SalesAreAsync($$"""{"book":{{orders}}}""");
        await shops.UntilAsync("each order is found by its customer, and is paid or has expired", async () =>
        {
            var found = JsonNode.Parse(await shops.GetAsync(1, "customers/dave/orders"))!.AsArray();
            return found.Count == orders && found.All(billing => IsClosed(billing!));
        });
        for (var order = 0; order < orders; order++)
        {
            var stored = JsonNode.Parse(await shops.GetAsync(2, $"orders/{order}"))!;
            Assert.Equal("""[{"line":"1","product":"book"}]""", stored["items"]!.ToJsonString());
            Assert.True(IsClosed(stored["billing"]!), stored.ToJsonString());
            Assert.Equal("""{"Products":{"1":"lamp"}}""", await shops.GetAsync(0, $"carts/{order}"));
        }

        async Task OrderDuringAsync(Task change)
        {
            for (var after = 0; after < OrdersPerRelease; after += change.IsCompleted ? 1 : 0)
            {
                if (await OrderAsync(shops, orders))
                {
                    paid.Add(orders);
                }

                orders++;
                await Task.Delay(TimeSpan.FromMilliseconds(100));
            }

            await change;
        }

        bool IsClosed(JsonNode billing) => paid.Contains(int.Parse((string)billing["orderId"]!))
            ? (bool)billing["isPaid"]! && billing["expiredAt"] is null
            : billing["expiredAt"] is not null;
    }

    [Fact]
    public async Task A_release_corrects_the_projection_from_deleted_events_and_is_rolled_back()
    {
        using var folder = new TestFolder();
        using var shops = new TestShops(folder.Sub("disks"), "--SnapshotEvery=2", "--SalesVersion=1");
        await shops.OpenAsync(TestShops.Built);
        var orders = 0;
        await OrderDuringAsync(Task.CompletedTask);
        await AreCountedApartAsync();
        await shops.UntilAsync("events are deleted", async () => await shops.GetAsync(1, "orders/0/events") == "[]");

        await OrderDuringAsync(ReleaseAsync(version: 2));
        await shops.SalesAreAsync($$"""{"book":{{2 * orders}}}""");

        await OrderDuringAsync(ReleaseAsync(version: 1));
        await AreCountedApartAsync();
        for (var order = 0; order < orders; order++)
        {
            Assert.Equal(2, JsonNode.Parse(await shops.GetAsync(2, $"orders/{order}"))!["items"]!.AsArray().Count);
        }

        Assert.DoesNotContain(shops.Lines, line => line.Contains("may be missing", StringComparison.Ordinal));

        Task AreCountedApartAsync() => shops.SalesAreAsync($$"""{"Book":{{orders}},"book":{{orders}}}""");

        async Task ReleaseAsync(int version)
        {
            shops.Settings = ["--SnapshotEvery=2", $"--SalesVersion={version}"];
            await shops.ChangeToAsync(TestShops.Built);
            await shops.UntilAsync(
                "the rebuild is accepted", async () => await shops.SendAsync(HttpMethod.Post, 0, "sales/rebuild") == "");
        }

        async Task OrderDuringAsync(Task change)
        {
            for (var after = 0; after < OrdersPerRelease; after += change.IsCompleted ? 1 : 0)
            {
                await Task.WhenAll(Enumerable.Range(orders, Customers).Select(async order =>
                {
                    await shops.SendAsync(HttpMethod.Put, null, $"orders/{order}/1/Book");
                    await shops.SendAsync(HttpMethod.Put, null, $"orders/{order}/2/book");
                }));
                orders += Customers;
                await Task.Delay(TimeSpan.FromMilliseconds(100));
            }

            await change;
        }
    }

    /// <returns>Whether the order was paid. Every second one is, unless the machine is so slow that it expires first.
    /// </returns>
    private static async Task<bool> OrderAsync(TestShops shops, int order)
    {
        await shops.SendAsync(HttpMethod.Put, null, $"carts/{order}/1?product=lamp");
        await shops.SendAsync(HttpMethod.Put, null, $"orders/{order}/1/book");
        await shops.SendAsync(HttpMethod.Post, null, $"orders/{order}/checkout/dave");
        return order % 2 == 0 && await shops.SendAsync(HttpMethod.Post, null, $"orders/{order}/payment") == "";
    }
}
