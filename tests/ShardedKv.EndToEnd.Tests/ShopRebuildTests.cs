using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Xunit.Abstractions;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>A release rebuilds the shop's list of orders, and is rolled back, while customers order and look at their
/// lists. No request is repeated.</summary>
public sealed class ShopRebuildTests(ITestOutputHelper output) : IDisposable
{
    private const int Orders = 200_000;
    private const int Customers = Orders / 10;
    private const int Visitors = 4;

    private static readonly TimeSpan RebuildTimeMax = TimeSpan.FromMinutes(10);

    private readonly TestFolder _folder = new();
    private readonly HttpClient _http = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    /// <summary>The orders that each customer's list has to show.</summary>
    private readonly ConcurrentDictionary<int, string[]> _listed = new();

    private TestShops _shops = null!;
    private int _orders;
    private int _lists;

    [Fact, Trait("Category", "Long")]
    public async Task No_request_fails_and_no_list_misses_an_order()
    {
        _shops = new(_folder.Sub("disks"), SettingsOf(version: 0));
        await _shops.OpenAsync(TestShops.Built);
        await Parallel.ForAsync(
            0, Orders, new ParallelOptions { MaxDegreeOfParallelism = 128 }, async (_, _) => await OrderAsync());
        await UntilAsync("The orders are listed", status => (long)status["lagMs"]! == 0);
        await CheckAllListsAsync();

        using var end = new CancellationTokenSource();
        var visits = Task.WhenAll(Enumerable.Range(0, Visitors).Select(_ => VisitAsync(end.Token)));
        var releases = ReleaseAndRollBackAsync();
        await Task.WhenAny(visits, releases);
        await end.CancelAsync();
        await visits;
        await releases;

        await UntilAsync("All orders are listed", status => (long)status["lagMs"]! == 0);
        await CheckAllListsAsync();
        output.WriteLine($"{_orders - Orders} further orders and {_lists} lists were checked meanwhile.");
    }

    public void Dispose()
    {
        _shops.Dispose();
        _http.Dispose();
        _folder.Dispose();
    }

    private static string[] SettingsOf(int version) =>
        ["--Console=true", "--TimeToPay=1.00:00:00", "--StopPause=0:00:01", $"--BillingVersion={version}"];

    private async Task ReleaseAndRollBackAsync()
    {
        await ChangeToAsync(version: 1);
        await RebuildAsync();
        for (var shard = 0; shard < 4; shard++)
        {
            await SendAsync(HttpMethod.Post, "store/v1/controller/move", new { shard, group = 1 });
        }

        await UntilAsync("The release has rebuilt the list", status => status["rebuiltPercent"] is null);
        Assert.All(await ListAsync(customer: 7), order => Assert.True(IsRounded(order)));

        // The rollback cancels this rebuild, unless it is too slow.
        await RebuildAsync();
        await ChangeToAsync(version: 0);
        await RebuildAsync();
        await UntilAsync("The rollback has rebuilt the list", status => status["rebuiltPercent"] is null);
    }

    private static bool IsRounded(JsonNode order) => ((DateTimeOffset)order["payBy"]!).Ticks % TimeSpan.TicksPerSecond == 0;

    private async Task ChangeToAsync(int version)
    {
        _shops.Settings = SettingsOf(version);
        await _shops.ChangeToAsync(TestShops.Built);
        await _shops.UntilAsync($"version {version} runs", async () => (int)(await BillingAsync())["version"]! == version);
    }

    private Task<string> RebuildAsync() =>
        SendAsync(HttpMethod.Post, "store/v1/projections/rebuild?name=billing&confirm=true");

    private async Task<JsonNode> BillingAsync() =>
        JsonNode.Parse(await SendAsync(HttpMethod.Get, "store/v1/projection?name=billing"))!;

    private async Task UntilAsync(string what, Func<JsonNode, bool> holds)
    {
        for (var since = Stopwatch.StartNew(); ; await Task.Delay(TimeSpan.FromSeconds(1)))
        {
            var status = (await BillingAsync())["status"]!;
            if (holds(status))
            {
                output.WriteLine($"{_clock.Elapsed.TotalSeconds:0} s: {what}.");
                return;
            }

            Assert.True(since.Elapsed < RebuildTimeMax, $"{what}, but not in time: {status}");
        }
    }

    private async Task VisitAsync(CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            await ListAsync(await OrderAsync());
            await ListAsync(Random.Shared.Next(Customers));
            Interlocked.Add(ref _lists, 2);
            await Task.Delay(TimeSpan.FromMilliseconds(20), CancellationToken.None);
        }
    }

    /// <returns>The customer.</returns>
    private async Task<int> OrderAsync()
    {
        var order = Interlocked.Increment(ref _orders) - 1;
        await SendAsync(HttpMethod.Put, $"orders/{order}/1/book");
        await SendAsync(HttpMethod.Post, $"orders/{order}/checkout/{order % Customers}");
        return order % Customers;
    }

    /// <summary>Checks that the list has every order that it has had before.</summary>
    private async Task<JsonNode[]> ListAsync(int customer)
    {
        var known = _listed.GetValueOrDefault(customer, []);
        JsonNode[] orders = [.. JsonNode.Parse(await SendAsync(HttpMethod.Get, $"customers/{customer}/orders"))!.AsArray()!];
        var ids = _listed[customer] = Array.ConvertAll(orders, order => (string)order["orderId"]!);
        Assert.Empty(known.Except(ids));
        return orders;
    }

    private Task CheckAllListsAsync() => Parallel.ForAsync(
        0, Customers, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (customer, _) =>
        {
            var orders = await ListAsync(customer);
            Assert.Equal((_orders - customer + Customers - 1) / Customers, orders.Length);

            // One deadline in ten million is a whole second by chance.
            Assert.InRange(orders.Count(IsRounded), 0, 1);
        });

    private async Task<string> SendAsync(HttpMethod method, string path, object? body = null)
    {
        int[] hosts = [.. Enumerable.Range(0, TestShops.Count).Except([_shops.Replaced ?? -1])];
        using var request = new HttpRequestMessage(method, _shops.Address(hosts[Random.Shared.Next(hosts.Length)], path));
        request.Content = body is null ? null : JsonContent.Create(body);
        using var answer = await _http.SendAsync(request);
        var text = await answer.Content.ReadAsStringAsync();
        if (!answer.IsSuccessStatusCode)
        {
            Assert.Fail($"{method} {path}: {answer.StatusCode} {text}\n{string.Join('\n', _shops.Lines.TakeLast(100))}");
        }

        return text;
    }
}
