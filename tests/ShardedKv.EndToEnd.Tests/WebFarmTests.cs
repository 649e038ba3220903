using System.Collections.Concurrent;
using System.Diagnostics;
using ShardedKv.Client;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Two processes of the sample WebFarm, with ASP.NET Core's real middleware, on a cluster of three.</summary>
public sealed class WebFarmTests : IDisposable
{
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly List<Process> _applications = [];

    /// <summary>It keeps cookies, and sends them to every port of a host, as a browser does.</summary>
    private readonly HttpClient _browser = new() { Timeout = TimeSpan.FromSeconds(60) };

    [Fact]
    public async Task Two_applications_share_logins_sessions_caches_and_settings_across_the_death_of_a_node()
    {
        using var folder = new TestFolder();
        await using var nodes = await TestNodes.StartAsync(folder.Path, 3, "sharded-kv { groups = 2, shards = 8 }");
        using var store = new KvClient(new KvClientOptions(nodes.Addresses));
        var (one, other) = (await StartAsync(nodes), await StartAsync(nodes));

        await PostAsync(one, "login/ann");
        Assert.Equal("visit 1 of ann", await PostAsync(other, "visit"));
        Assert.Equal("visit 2 of ann", await PostAsync(one, "visit"));
        Assert.Equal("report 1", await GetAsync(one, "report/sales"));

        // HybridCache answers before it has written its second level.
        await UntilAsync("the report is stored", async () => await store.CountAsync("cache/sales") == 1);

        // Both applications talk to the first node.
        await nodes[0].KillAsync();

        Assert.Equal("visit 3 of ann", await PostAsync(other, "visit"));
        Assert.Equal("visit 4 of ann", await PostAsync(one, "visit"));
        Assert.Equal("report 1", await GetAsync(other, "report/sales"));
        Assert.Equal(1, await store.CountAsync("data-protection/"));
        await store.PutAsync("config/Shop/Greeting", "hello");
        await UntilAsync(
            "both have the new setting",
            async () => await GetAsync(one, "greeting") == "hello" && await GetAsync(other, "greeting") == "hello");
    }

    public void Dispose()
    {
        _browser.Dispose();
        foreach (var application in _applications)
        {
            application.Kill();
            application.Dispose();
        }
    }

    private async Task<Uri> StartAsync(TestNodes nodes)
    {
        var address = new Uri($"http://127.0.0.1:{FreePorts.Blocks(1).Http}");
        var program = Path.Combine(
            AppContext.BaseDirectory.Replace("ShardedKv.EndToEnd.Tests", Path.Combine("samples", "WebFarm")),
            "WebFarm.dll");
        string[] arguments = [program, "--urls", $"{address}", "--store", string.Join(',', nodes.Addresses)];
        var process = Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true })!;
        _applications.Add(process);
        process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        process.BeginOutputReadLine();
        await UntilAsync("the application is ready", async () =>
        {
            try
            {
                return await GetAsync(address, "ready") == "Healthy";
            }
            catch (HttpRequestException)
            {
                return false;
            }
        });
        return address;
    }

    private Task UntilAsync(string what, Func<Task<bool>> holds) =>
        Eventually.HoldsAsync(what, holds, () => string.Join('\n', _lines.TakeLast(60)));

    private Task<string> GetAsync(Uri application, string path) => _browser.GetStringAsync(new Uri(application, path));

    private async Task<string> PostAsync(Uri application, string path)
    {
        using var answer = await _browser.PostAsync(new Uri(application, path), null);
        return await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }
}
