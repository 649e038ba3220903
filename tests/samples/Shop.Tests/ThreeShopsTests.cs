using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using ShardedKv.Testing.Processes;
using Shop.Orders;

namespace Shop;

/// <summary>The whole shop, as a customer finds it.</summary>
[Trait("Category", "Long")]
public sealed class ThreeShopsTests : IDisposable
{
    // A bound against hanging, not a measure.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly TestFolder _folder = new();
    private readonly Process _shops;
    private readonly HttpClient[] _doors;

    public ThreeShopsTests()
    {
        var first = FreePorts.Blocks(3).Http;
        var program = Path.Combine(AppContext.BaseDirectory, OperatingSystem.IsWindows() ? "Shop.exe" : "Shop");
        var start = new ProcessStartInfo(program, ["--ports", $"{first}"]) { WorkingDirectory = _folder.Path };
        start.Environment["ShopData"] = _folder.Path;

        // Other tests may keep a shop from running for seconds, and nobody here would restart one that is declared dead.
        start.Environment["Store__Settings__failover.timeout"] = "30s";
        start.Environment["TimeToPay"] = "0:00:15";
        _shops = Process.Start(start)!;
        _doors = [.. Enumerable.Range(first, 3).Select(port => new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") })];
    }

    [Fact]
    public async Task One_command_opens_three_shops_with_the_same_carts_and_orders()
    {
        await Task.WhenAll(_doors.Select(OpenAsync));

        Assert.Equal(HttpStatusCode.NoContent, (await _doors[0].PutAsync("/carts/17/1?product=book", null)).StatusCode);
        Assert.Equal(HttpStatusCode.NoContent, (await _doors[1].PutAsync("/carts/17/1?product=book", null)).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await _doors[1].PutAsync("/carts/17/2", null)).StatusCode);

        Assert.Equal("""{"Products":{"1":"book"}}""", await _doors[2].GetStringAsync("/carts/17"));
        Assert.Equal("""["17"]""", await _doors[1].GetStringAsync("/carts"));
        Assert.Equal(HttpStatusCode.NotFound, (await _doors[2].GetAsync("/carts/18")).StatusCode);
        await OrderAsync();
        await LetExpireAsync();
    }

    public void Dispose()
    {
        _shops.Kill(entireProcessTree: true);
        _shops.WaitForExit();
        _shops.Dispose();
        Array.ForEach(_doors, door => door.Dispose());
        _folder.Dispose();
    }

    private async Task OrderAsync()
    {
        foreach (var (door, item) in _doors.Zip(["42/1/book", "42/1/book", "43/1/book"]))
        {
            Assert.Equal(HttpStatusCode.NoContent, (await door.PutAsync($"/orders/{item}", null)).StatusCode);
        }

        foreach (var (door, step) in _doors.Zip(["checkout/dave", "payment", "shipment"]))
        {
            Assert.Equal(HttpStatusCode.NoContent, (await door.PostAsync($"/orders/42/{step}", null)).StatusCode);
        }

        Assert.Equal(HttpStatusCode.Conflict, (await _doors[0].PutAsync("/orders/42/2/pen", null)).StatusCode);
        Assert.Equal(HttpStatusCode.NoContent, (await _doors[0].PutAsync("/orders/43/2/pen", null)).StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, (await _doors[0].GetAsync("/orders/44")).StatusCode);
        var shipped = (await _doors[1].GetFromJsonAsync<Order>("/orders/42"))!;
        Assert.Equal((new ItemOrdered("1", "book"), true), (Assert.Single(shipped.Items), shipped.IsShipped));

        using var patience = new CancellationTokenSource(Patience);
        string sales;
        while (!(sales = await _doors[1].GetStringAsync("/sales")).Contains("pen", StringComparison.Ordinal))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), patience.Token);
        }

        Assert.Equal("""{"book":2,"pen":1}""", sales);
    }

    private async Task LetExpireAsync()
    {
        await _doors[0].PostAsync("/orders/43/checkout/dave", null);
        using var patience = new CancellationTokenSource(Patience);
        while (await _doors[2].GetFromJsonAsync<Billing[]>("/customers/dave/orders")
            is not [{ OrderId: "42", IsPaid: true }, { OrderId: "43", ExpiredAt: not null }])
        {
            await Task.Delay(TimeSpan.FromMilliseconds(250), patience.Token);
        }

        Assert.Equal(HttpStatusCode.Conflict, (await _doors[1].PostAsync("/orders/43/payment", null)).StatusCode);
        Assert.Equal("[]", await _doors[0].GetStringAsync("/customers/dav/orders"));
    }

    private static async Task OpenAsync(HttpClient door)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (!await IsOpenAsync(door, patience.Token))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), patience.Token);
        }
    }

    private static async Task<bool> IsOpenAsync(HttpClient door, CancellationToken patience)
    {
        try
        {
            return (await door.GetAsync("/health", patience)).IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
