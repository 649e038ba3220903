using System.Text.Json.Nodes;
using ShardedKv.Testing.Servers;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>An operator's jobs on three real nodes. They share one cluster, which is slow to start.</summary>
public sealed class OperatorTests
{
    private const string Settings = """
        sharded-kv { groups = 3, shards = 48, balance { pause = 3s, requests-per-second-min = 20 } }
        sharded-kv.journal.postgresql.connection-string = "do not show"
        """;

    private string _address = "";

    [Fact]
    public async Task An_operator_sees_locks_keys_nodes_and_settings_and_why_the_load_was_spread()
    {
        using var folder = new TestFolder();
        await using var nodes = await TestNodes.StartAsync(folder.Path, 3, Settings);
        _address = nodes[0].Address.Authority;
        using var http = new HttpClient { BaseAddress = nodes[1].Address };
        var keys = Skew.KeysFor(
            await nodes.Status.WaitForAsync(nodes[0].Address, "each node leads a group", Skew.HasEvenLeaders));
        using var end = new CancellationTokenSource();
        var load = ReadAsync(http, keys, end.Token);

        await LocksAreListedAndBrokenAsync(http);
        await LargeKeysAreFoundAsync(http);
        await NodesAndSettingsAreShownAsync();
        await nodes.Status.WaitForAsync(
            nodes[0].Address,
            "the load is spread",
            status => status.Balance?.Moves.Count > 0 && Skew.BusiestShare(status) < 0.5);
        Assert.Matches(@"Moving shards s\d+, .* to g\d, because n\d leads", await SkvAsync("balance"));
        Assert.Contains(
            "Moving shards", await http.GetStringAsync("/v1/controller/operations"), StringComparison.Ordinal);
        Assert.Matches(@"^REQUESTS/S .*\n[\d.]+ +0 +s\d+ +skew/\d+\n$", await SkvAsync("top", "skew/", "-n", "1"));

        await end.CancelAsync();
        await load;
    }

    private static async Task ReadAsync(HttpClient http, string[] keys, CancellationToken end)
    {
        for (var number = 0; !end.IsCancellationRequested; number++)
        {
            using var answer = await http.GetAsync($"/v1/kv/{keys[number % keys.Length]}", CancellationToken.None);
            await Task.Delay(1, CancellationToken.None);
        }
    }

    private async Task LocksAreListedAndBrokenAsync(HttpClient http)
    {
        using var acquired = await http.PostAsync("/v1/lock", new StringContent(
            """{"op":"acquire","lock":"nightly","holder":"job \u001b[2J7","expiresAfterMs":3155760000000}"""));
        var token = (string)JsonNode.Parse(await acquired.Content.ReadAsStringAsync())!["token"]!;

        Assert.Matches($@"\n{token} +job \\x1b\[2J7 +\d+m?s +3652\dd\d+h +0\n$", await SkvAsync("locks"));
        Assert.StartsWith(
            "The holder can no longer renew", await SkvAsync("break-lock", token), StringComparison.Ordinal);
        Assert.True((bool)JsonNode.Parse(await SkvAsync("locks", "night", "--json"))!["locks"]![0]!["broken"]!);
        Assert.Equal("The lock was taken from its holder.\n", await SkvAsync("break-lock", token, "--now"));
        var again = await SkvProcess.RunAsync("break-lock", token, "--json", "-a", _address);
        Assert.Equal((1, """{"held":false,"broken":false}"""), (again.Code, again.Output.Trim()));
    }

    private async Task LargeKeysAreFoundAsync(HttpClient http)
    {
        foreach (var (key, bytes) in new[] { ("small", 1), ("parts?expires-after=1h", 3 << 20), ("medium", 2_048) })
        {
            using var put = await http.PutAsync($"/v1/kv/size/{key}", new ByteArrayContent(new byte[bytes]));
            put.EnsureSuccessStatusCode();
        }

        Assert.Matches(
            @"\n3 MiB +\d+m\d+s +s\d+ +size/parts\n2 KiB +never +s\d+ +size/medium\n$",
            await SkvAsync("top", "--by", "size", "-n", "2"));
        var info = JsonNode.Parse(await SkvAsync("key-info", "size/parts", "--json"))!;
        var listed = JsonNode.Parse(await http.GetStringAsync("/v1/key-sizes?prefix=size/p"))!["keys"]![0]!;
        Assert.Equal((3 << 20, (int)listed["shard"]!), ((int)info["bytes"]!, (int)info["shard"]!));
    }

    private async Task NodesAndSettingsAreShownAsync()
    {
        Assert.Matches(
            @"\nn3 +\d\S+ +\S+s +[\d.]+ .iB of [\d.]+ .iB +[\d.]+ MiB +\d+ +[\d.]+\n", await SkvAsync("nodes", "-w"));

        Assert.Contains("KEYS        REQUESTS/S  COPY", await SkvAsync("shards", "--wide"), StringComparison.Ordinal);

        var settings = await SkvAsync("settings", "n3", "--changed");
        Assert.Contains("sharded-kv.node.name = n3\n", settings, StringComparison.Ordinal);
        Assert.Contains("postgresql.connection-string = (hidden)\n", settings, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"raft\.tick |http\.connections-max", settings);
    }

    private async Task<string> SkvAsync(params string[] arguments)
    {
        var (code, output, error) = await SkvProcess.RunAsync([.. arguments, "-a", _address]);
        Assert.True(code == 0, error);
        return output;
    }
}
