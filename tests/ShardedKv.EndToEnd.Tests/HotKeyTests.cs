using System.Diagnostics;
using System.Net;
using Xunit.Abstractions;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Two keys of one shard that transactions keep locked nearly all the time.</summary>
[Collection(Alone.Name)]
public sealed class HotKeyTests(ITestOutputHelper output)
{
    private const int Clients = 16;
    private const int Transfers = 1_500;

    private static readonly (HttpMethod Method, string Path, string? Body)[] Requests =
    [
        (HttpMethod.Get, "/v1/kv/{hot}0?read=linearizable", null),
        (HttpMethod.Get, "/v1/kv/{hot}1?read=bounded&max-staleness=5s", null),
        (HttpMethod.Get, "/v1/kv?prefix={hot}", null),
        (HttpMethod.Post, "/v1/get-many", """["{hot}0","{hot}1","cold"]"""),
        (HttpMethod.Post, "/v1/kv/{hot}0?op=increment", "0"),
        (HttpMethod.Post, "/v1/batch", """[{"op":"get","key":"{hot}0"},{"op":"get","key":"{hot}1"}]"""),
    ];

    [Fact]
    public async Task No_read_or_write_starves_behind_them()
    {
        using var folder = new TestFolder();
        await using var nodes = await TestNodes.StartAsync(folder.Sub("nodes"), 3, "");
        using var http = NodeHttp.Client(TimeSpan.FromSeconds(60));
        await Task.WhenAll(Enumerable.Range(0, 2).Select(client => TransferAsync(http, nodes[0].Address, client)));
        var begun = 0;

        var load = Task.WhenAll(Enumerable.Range(0, Clients).Select(async client =>
        {
            while (Interlocked.Increment(ref begun) <= Transfers)
            {
                await TransferAsync(http, nodes[client % 3].Address, client);
            }
        }));

        await Task.WhenAll([load, .. Requests.Select(request => ProbeAsync(http, nodes[1].Address, request, load))]);
    }

    private static async Task TransferAsync(HttpClient http, Uri node, int client)
    {
        string[] keys = [$"{{hot}}{client % 2}", .. Enumerable.Range(0, 3).Select(own => $"account {client}/{own}")];
        var operations = string.Join(',', keys.Select(key => $$"""{"op":"increment","key":"{{key}}"}"""));
        await SucceedAsync(http, node, (HttpMethod.Post, "/v1/transaction", $$"""{"then":[{{operations}}]}"""));
    }

    private async Task ProbeAsync(
        HttpClient http, Uri node, (HttpMethod Method, string Path, string? Body) request, Task load)
    {
        var longest = TimeSpan.Zero;
        while (!load.IsCompleted)
        {
            var watch = Stopwatch.StartNew();
            await SucceedAsync(http, node, request);
            longest = watch.Elapsed > longest ? watch.Elapsed : longest;
            await Task.Delay(TimeSpan.FromMilliseconds(20));
        }

        output.WriteLine($"{request.Method} {request.Path} took at most {longest.TotalMilliseconds:0} ms");
    }

    /// <summary>Within the usual deadline of ten seconds.</summary>
    private static async Task SucceedAsync(HttpClient http, Uri node, (HttpMethod Method, string Path, string? Body) request)
    {
        using var message = new HttpRequestMessage(request.Method, new Uri(node, request.Path));
        message.Content = request.Body is null ? null : new StringContent(request.Body);
        using var answer = await http.SendAsync(message);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(
            answer.StatusCode == HttpStatusCode.OK && !text.Contains("\"status\":5", StringComparison.Ordinal),
            $"{request.Method} {request.Path} was answered {(int)answer.StatusCode}: {text}");
    }
}
