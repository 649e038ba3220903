using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Three processes of the shop sample, whose embedded store has no HTTP API.</summary>
public sealed class ShopRestoreTests : IDisposable
{
    private const int Hosts = 3;

    private readonly TestFolder _folder = new();
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly List<Process> _shops = [];
    private readonly HttpClient _customer = new() { Timeout = TimeSpan.FromSeconds(60) };
    private readonly (int Http, int Remote) _ports = FreePorts.Blocks(Hosts);

    [SkippableFact]
    public async Task The_shop_loses_all_its_disks_and_comes_back_from_S3_with_its_projection()
    {
        Skip.IfNot(S3Server.IsInstalled, S3Server.Missing);
        await using var s3 = await S3Server.StartAsync(_folder.Sub("s3"));
        await File.WriteAllTextAsync(_folder.Sub("key"), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        await OpenAsync(s3);
        await SendAsync(HttpMethod.Put, 0, "carts/17/1?product=lamp");
        await SendAsync(HttpMethod.Put, 1, "orders/42/1/book");
        await SendAsync(HttpMethod.Post, 2, "orders/42/shipment");
        await SendAsync(HttpMethod.Put, 0, "orders/43/1/book");
        await SalesAreAsync("""{"book":2}""");

        // The next point may have been begun already, and its predecessor's line may still be on its way here.
        var points = Points();
        await UntilAsync("the orders are backed up", () => Task.FromResult(Points() >= points + 3));
        KillShops();
        Directory.Delete(_folder.Sub("disks"), recursive: true);
        await OpenAsync(s3);

        Assert.Equal("""{"Products":{"1":"lamp"}}""", await GetAsync(1, "carts/17"));
        Assert.Equal("""{"items":[{"line":"1","product":"book"}],"isShipped":true}""", await GetAsync(2, "orders/42"));
        await SendAsync(HttpMethod.Put, 1, "orders/43/1/book");
        await SendAsync(HttpMethod.Put, 1, "orders/43/2/pen");
        await SalesAreAsync("""{"book":2,"pen":1}""");
    }

    public void Dispose()
    {
        KillShops();
        _customer.Dispose();
        _folder.Dispose();
    }

    private int Points() => _lines.Count(line => line.Contains("Backed up", StringComparison.Ordinal));

    private void KillShops()
    {
        _shops.ForEach(shop => shop.Kill());
        foreach (var shop in _shops)
        {
            shop.WaitForExit();
            shop.Dispose();
        }

        _shops.Clear();
    }

    /// <summary>The settings are the same at the first start and after the disaster.</summary>
    private async Task OpenAsync(S3Server s3)
    {
        var hosts = Enumerable.Range(0, Hosts).ToList();
        var folder = AppContext.BaseDirectory.Replace("ShardedKv.EndToEnd.Tests", Path.Combine("samples", "Shop"));
        foreach (var host in hosts)
        {
            string[] arguments =
            [
                Path.Combine(folder, "Shop.dll"),
                $"--ContentRoot={folder}",
                $"--Urls={Address(host, "")}",
                "--Logging:LogLevel:Akka=Information",
                $"--Remote:Port={_ports.Remote + host}",
                .. hosts.Select(seed => $"--Cluster:SeedNodes:{seed}=akka.tcp://shop@127.0.0.1:{_ports.Remote + seed}"),
                $"--Store:DataDirectory={_folder.Sub($"disks/{host}")}",
                "--Store:Shards=4",
                "--Store:Settings:failover.timeout=30s",
                $"--Store:Settings:backup.target={s3.Target}",
                $"--Store:Settings:backup.encryption-key-file={_folder.Sub("key")}",
                "--Store:Settings:backup.interval=1s",
                "--Store:Settings:backup.write-hold-max=1s",
                "--Store:Settings:backup.restore-on-start=on",
            ];
            var start = new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true };
            S3Server.Credentials.ToList().ForEach(pair => start.Environment[pair.Key] = pair.Value);
            var shop = Process.Start(start)!;
            _shops.Add(shop);
            shop.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
            shop.BeginOutputReadLine();
        }

        foreach (var host in hosts)
        {
            await UntilAsync($"shop {host} is healthy", async () => await GetAsync(host, "health") == "Healthy");
        }
    }

    private Task SalesAreAsync(string sales) =>
        UntilAsync($"the sales are {sales}", async () => await GetAsync(0, "sales") == sales);

    /// <summary>Every request of the shop is safe to repeat.</summary>
    private Task SendAsync(HttpMethod method, int host, string path) => UntilAsync($"{method} {path}", async () =>
    {
        using var request = new HttpRequestMessage(method, Address(host, path));
        using var answer = await _customer.SendAsync(request);
        return answer.IsSuccessStatusCode;
    });

    /// <summary>Repeats the request while the shop is unavailable.</summary>
    private async Task<string> GetAsync(int host, string path)
    {
        var text = "";
        await UntilAsync($"GET {path}", async () =>
        {
            try
            {
                using var answer = await _customer.GetAsync(Address(host, path));
                text = await answer.Content.ReadAsStringAsync();
                return (int)answer.StatusCode < 500;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        });
        return text;
    }

    private Uri Address(int host, string path) => new($"http://127.0.0.1:{_ports.Http + host}/{path}");

    private Task UntilAsync(string what, Func<Task<bool>> holds) =>
        Eventually.HoldsAsync(what, holds, () => string.Join('\n', _lines.TakeLast(100)));
}
