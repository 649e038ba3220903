using System.Diagnostics;
using System.Net;
using ShardedKv.Testing.Processes;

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
        _shops = Process.Start(new ProcessStartInfo(program, ["--ports", $"{first}"]) { WorkingDirectory = _folder.Path })!;
        _doors = [.. Enumerable.Range(first, 3).Select(port => new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") })];
    }

    [Fact]
    public async Task One_command_opens_three_shops_with_the_same_carts()
    {
        await Task.WhenAll(_doors.Select(OpenAsync));

        Assert.Equal(HttpStatusCode.NoContent, (await _doors[0].PutAsync("/carts/17/1?product=book", null)).StatusCode);
        Assert.Equal(HttpStatusCode.NoContent, (await _doors[1].PutAsync("/carts/17/1?product=book", null)).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await _doors[1].PutAsync("/carts/17/2", null)).StatusCode);

        Assert.Equal("""{"Products":{"1":"book"}}""", await _doors[2].GetStringAsync("/carts/17"));
        Assert.Equal("""["17"]""", await _doors[1].GetStringAsync("/carts"));
        Assert.Equal(HttpStatusCode.NotFound, (await _doors[2].GetAsync("/carts/18")).StatusCode);
    }

    public void Dispose()
    {
        _shops.Kill(entireProcessTree: true);
        _shops.WaitForExit();
        _shops.Dispose();
        Array.ForEach(_doors, door => door.Dispose());
        _folder.Dispose();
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
