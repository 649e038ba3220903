using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using System.Text.RegularExpressions;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Tests.Overload;

/// <summary>
/// Processes with a heap of 768 MiB and 1,024 file descriptors each: two stand-alone nodes, an application with the
/// third node embedded, and an application that is a client node. They hold 64 values of 1 MiB and a large one.
/// </summary>
public sealed partial class ScarceCluster : IAsyncLifetime, IDisposable
{
    public const int Mebibyte = 1 << 20;

    private const string Application = "ShardedKv.EndToEnd.Benchmarks";

    private static readonly TimeSpan WarmUpTime = TimeSpan.FromSeconds(45);

    private readonly TestFolder _folder = new();
    private readonly HttpClient _http = NodeHttp.Client(TimeSpan.FromMinutes(3));
    private readonly Dictionary<TestNode, int> _checkedOutput = [];
    private TestNodes _nodes = null!;

    /// <summary>How long each kind of load lasts.</summary>
    public static TimeSpan LoadTime { get; } = TimeSpan.FromSeconds(
        int.Parse(Environment.GetEnvironmentVariable("SKV_OVERLOAD_SECONDS") ?? "4", CultureInfo.InvariantCulture));

    /// <summary>Whether the run is long enough to judge the growth of memory.</summary>
    public static bool IsLongRun => LoadTime >= TimeSpan.FromSeconds(30);

    /// <summary>Whether there is time to measure speed closely.</summary>
    public static bool MeasuresSpeed => LoadTime >= TimeSpan.FromSeconds(10);

    /// <summary>Values of 1 MiB that one batch appends to. In a long run they are more than a heap can hold.</summary>
    public static int RewrittenKeys => IsLongRun ? 800 : 80;

    internal TestNode StandAlone => _nodes[0];

    internal TestNode Embedded => _nodes[2];

    internal TestNode Client => _nodes[3];

    internal IReadOnlyList<TestNode> All => _nodes.All;

    public async Task InitializeAsync()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        _nodes = await TestNodes.StartAsync(_folder.Sub("nodes"), 4, "sharded-kv.spread-leaders = off", first: 3, prepare: Limit);
        Client.Start();
        for (var key = 0; key < 64; key++)
        {
            await PutAsync($"big/{key}", Mebibyte);
        }

        await PutAsync("large", 6 * Mebibyte);
        await WaitUntilAsync("the client node is ready", () => IsReadyAsync(Client));

        // Shards keep their changes once they have been watched, which makes writes a little slower. So that no test
        // takes this for the effect of its bad clients, they do it from the start.
        using var client = new KvClient(new KvClientOptions([StandAlone.Address]));
        Assert.IsType<Watched>(await client.Store.AskAsync(new Watch(KeyRange.All)));

        // The first test would otherwise also wait for the compiler.
        foreach (var node in new[] { StandAlone, Embedded })
        {
            await using var few = new BadClients(node.Address, Misbehaviour.StalledDownloads, 9);
            await GoodClients.AreServedAsync(node.Address, TimeSpan.FromSeconds(1));

            // Until the runtime has optimized the code of a put, the speed changes severalfold without any bad client.
            for (var watch = Stopwatch.StartNew(); MeasuresSpeed && watch.Elapsed < WarmUpTime;)
            {
                await GoodClients.UsualSpeedAsync(node.Address);
            }
        }
    }

    public async Task DisposeAsync()
    {
        if (_nodes is not null)
        {
            await _nodes.DisposeAsync();
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    /// <summary>The term of each group, which every election raises.</summary>
    internal async Task<long[]> TermsAsync() =>
        [.. (await _nodes.Status.WaitForAsync(_nodes[1].Address, "leaders", StatusClient.HasLeaders)).Groups.Select(group => group.Term)];

    /// <summary>Fails if a process has ended or run out of something, or a group has had an election.</summary>
    internal async Task StayedUpAsync(long[] terms)
    {
        foreach (var node in All)
        {
            var output = node.Output[_checkedOutput.GetValueOrDefault(node)..];
            _checkedOutput[node] = _checkedOutput.GetValueOrDefault(node) + output.Length;
            var end = output[Math.Max(0, output.Length - 3_000)..];
            Assert.True(Directory.Exists($"/proc/{node.ProcessId}/task"), $"{node.Name} has ended:\n{end}");
            Assert.False(Trouble().IsMatch(output), $"{node.Name}: {Trouble().Match(output)}");
        }

        Assert.Equal(terms, await TermsAsync());
    }

    /// <summary>Waits until no node holds anything for requests.</summary>
    internal Task HasLetGoAsync() => WaitUntilAsync("the nodes hold no memory for requests", async () =>
        (await Task.WhenAll(All.Select(node => _http.GetStringAsync(new Uri(node.Address, "/metrics")))))
        .All(metrics => HeldForRequests().Matches(metrics) is { Count: 4 } held && held.All(use => use.Groups[1].Value == "0")));

    /// <summary>Has an application send requests through the embedded API.</summary>
    /// <param name="rate">Requests a second; 0: as many as are answered.</param>
    /// <returns>How many replies of each type came.</returns>
    internal async Task<Dictionary<string, int>> FloodAsync(TestNode application, string kind, int bytes, int rate, TimeSpan time)
    {
        var query = FormattableString.Invariant($"kind={kind}&bytes={bytes}&rate={rate}&seconds={time.TotalSeconds}");
        using var answer = await _http.PostAsync(new Uri(application.Address, $"/flood?{query}"), null);
        return (await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<Dictionary<string, int>>())!;
    }

    internal async Task<long> HeapMebibytesAsync(TestNode node) =>
        await MetricAsync(node, "shardedkv_memory_heap_bytes") / Mebibyte;

    internal async Task<long> MetricAsync(TestNode node, string name)
    {
        var line = (await _http.GetStringAsync(new Uri(node.Address, "/metrics"))).Split('\n')
            .Single(line => line.StartsWith(name, StringComparison.Ordinal));
        return (long)double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture);
    }

    internal static long ResidentMebibytes(TestNode node)
    {
        using var process = Process.GetProcessById(node.ProcessId);
        return process.WorkingSet64 / Mebibyte;
    }

    private static async Task WaitUntilAsync(string what, Func<Task<bool>> holds)
    {
        for (var watch = Stopwatch.StartNew(); !await holds(); await Task.Delay(TimeSpan.FromMilliseconds(100)))
        {
            Assert.True(watch.Elapsed < TimeSpan.FromSeconds(60), $"Waited in vain until {what}.");
        }
    }

    [GeneratedRegex(".*(OutOfMemory|Too many open files|unhandled exception|Replica .* stops).*(\n.*){0,9}", RegexOptions.IgnoreCase)]
    private static partial Regex Trouble();

    [GeneratedRegex("""^shardedkv_memory_clients_bytes\{.*use="(?:small|large|replies|arriving)".*\} (\S+)$""", RegexOptions.Multiline)]
    private static partial Regex HeldForRequests();

    private async Task<bool> IsReadyAsync(TestNode node)
    {
        try
        {
            using var answer = await _http.GetAsync(new Uri(node.Address, "/healthz/ready"));
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private async Task PutAsync(string key, int bytes)
    {
        var value = new byte[bytes];
        new Random(bytes).NextBytes(value);
        using var content = new ByteArrayContent(value);
        using var answer = await _http.PutAsync(new Uri(StandAlone.Address, $"/v1/kv/{key}"), content);
        answer.EnsureSuccessStatusCode();
    }

    private void Limit(TestNode node)
    {
        var built = AppContext.BaseDirectory.Replace("ShardedKv.EndToEnd.Tests", Application, StringComparison.Ordinal);
        var command = node.Name switch
        {
            "n3" => $"'{Path.Combine(built, Application)}' flooding-application node",
            "n4" => $"'{Path.Combine(built, Application)}' flooding-application client",
            _ => $"'{node.Program}'",
        };
        node.Program = _folder.Sub($"{node.Name}.sh");
        node.Environment["DOTNET_GCHeapHardLimit"] = "0x30000000";
        File.WriteAllText(node.Program, $"#!/bin/sh\nulimit -n 1024\nexec {command} \"$@\"\n");
        if (OperatingSystem.IsLinux())
        {
            File.SetUnixFileMode(node.Program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }
    }
}
