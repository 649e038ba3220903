using System.Collections.Concurrent;
using System.Diagnostics;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Processes of the shop sample, by default three.</summary>
/// <param name="disks">Each shop keeps its data in a folder below this one.</param>
internal sealed class TestShops(string disks, params string[] settings) : IDisposable
{
    public const int Count = 3;

    /// <summary>The folder with today's build of the shop.</summary>
    public static readonly string Built =
        AppContext.BaseDirectory.Replace("ShardedKv.EndToEnd.Tests", Path.Combine("samples", "Shop"));

    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Dictionary<int, Process> _running = [];
    private readonly HttpClient _customer = new() { Timeout = TimeSpan.FromSeconds(60) };
    private readonly (int Http, int Remote) _ports = FreePorts.Blocks(Count);

    public Dictionary<string, string> Environment { get; } = [];

    /// <summary>Further arguments of the shops that start from now on.</summary>
    public string[] Settings { get; set; } = settings;

    public IEnumerable<string> Lines => _lines;

    public int Instances { get; init; } = Count;

    /// <summary>The shop that is being replaced, to which a load balancer sends nobody.</summary>
    public int? Replaced { get; private set; }

    private IEnumerable<int> Hosts => Enumerable.Range(0, Instances);

    /// <summary>Starts all shops, and waits until they are healthy.</summary>
    public Task OpenAsync(string build) => Task.WhenAll([.. Hosts.Select(host => StartAsync(host, build))]);

    /// <summary>Stops one shop after the other in order, and starts it from this build with its data.</summary>
    public async Task ChangeToAsync(string build)
    {
        foreach (var host in Hosts)
        {
            Replaced = host;
            Signals.Send(_running[host].Id, Signals.Terminate);
            await UntilAsync($"shop {host} has stopped", () => Task.FromResult(_running[host].HasExited));
            _running[host].Dispose();
            await StartAsync(host, build);
        }

        Replaced = null;
    }

    public void Kill()
    {
        _running.Values.ToList().ForEach(shop => shop.Kill());
        foreach (var shop in _running.Values)
        {
            shop.WaitForExit();
            shop.Dispose();
        }

        _running.Clear();
    }

    /// <summary>Repeats the request while the shop is unavailable, which is safe for all of its requests.</summary>
    /// <param name="host">With null, each attempt goes to any shop, as it does through a load balancer.</param>
    /// <returns>The body of the answer, which is a success or the shop's refusal.</returns>
    public async Task<string> SendAsync(HttpMethod method, int? host, string path)
    {
        var text = "";
        await UntilAsync($"{method} {path}", async () =>
        {
            try
            {
                using var request =
                    new HttpRequestMessage(method, Address(host ?? Random.Shared.Next(Instances), path));
                using var answer = await _customer.SendAsync(request);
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

    public Uri Address(int host, string path) => new($"http://127.0.0.1:{_ports.Http + host}/{path}");

    public Task<string> GetAsync(int host, string path) => SendAsync(HttpMethod.Get, host, path);

    public Task SalesAreAsync(string sales) =>
        UntilAsync($"the sales are {sales}", async () => await GetAsync(0, "sales") == sales);

    public Task UntilAsync(string what, Func<Task<bool>> holds) =>
        Eventually.HoldsAsync(what, holds, () => string.Join('\n', _lines.TakeLast(100)));

    public void Dispose()
    {
        Kill();
        _customer.Dispose();
    }

    private Task StartAsync(int host, string build)
    {
        string[] arguments =
        [
            $"--ContentRoot={build}",
            $"--Urls={Address(host, "")}",
            "--Logging:LogLevel:Akka=Information",
            $"--Remote:Port={_ports.Remote + host}",
            .. Hosts.Select(seed => $"--Cluster:SeedNodes:{seed}=akka.tcp://shop@127.0.0.1:{_ports.Remote + seed}"),
            $"--Store:DataDirectory={Path.Combine(disks, $"{host}")}",
            $"--Store:Bootstrap:Total={Instances}",
            "--Store:Shards=4",
            "--Store:Settings:failover.timeout=30s",
            .. Settings,
        ];
        var start = new ProcessStartInfo(Path.Combine(build, "Shop"), arguments) { RedirectStandardOutput = true };
        Environment.ToList().ForEach(pair => start.Environment[pair.Key] = pair.Value);
        var shop = _running[host] = Process.Start(start)!;
        shop.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        shop.BeginOutputReadLine();
        return UntilAsync($"shop {host} is healthy", async () => await GetAsync(host, "health") == "Healthy");
    }
}
