using System.Net;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Nobody can renew a key or a lock while two of three nodes are away, so that time does not count.</summary>
public sealed class LostQuorumTests
{
    private const int Count = 12;

    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(15);

    [Fact]
    public async Task Keys_and_locks_outlast_a_pause_of_the_majority_that_is_longer_than_their_time()
    {
        using var folder = new TestFolder();
        await using var nodes = await TestNodes.StartAsync(folder.Sub("nodes"), 3, "");
        using var http = NodeHttp.Client(TimeSpan.FromSeconds(60));
        http.BaseAddress = nodes[0].Address;
        await ForAllAsync(number => PutAsync(http, $"warm-up{number}"));
        await ForAllAsync(number => Task.WhenAll(PutAsync(http, $"key{number}"), LockAsync(http, "acquire", number)));

        Array.ForEach([nodes[1], nodes[2]], node => Signals.Send(node.ProcessId, Signals.Stop));
        await Task.Delay(Lifetime + TimeSpan.FromSeconds(1));
        Array.ForEach([nodes[1], nodes[2]], node => Signals.Send(node.ProcessId, Signals.Continue));

        await ForAllAsync(async number =>
        {
            using var read = await http.GetAsync($"/v1/kv/key{number}?timeout=30s");
            Assert.Equal(HttpStatusCode.OK, read.StatusCode);
            await LockAsync(http, "renew", number);
        });
    }

    private static Task ForAllAsync(Func<int, Task> action) => Task.WhenAll(Enumerable.Range(0, Count).Select(action));

    private static async Task PutAsync(HttpClient http, string key)
    {
        using var answer = await http.PutAsync($"/v1/kv/{key}?expires-after={Lifetime.TotalSeconds}s", new StringContent("alive"));
        Assert.Equal(HttpStatusCode.NoContent, answer.StatusCode);
    }

    private static async Task LockAsync(HttpClient http, string operation, int number)
    {
        var request = $$"""
            {"op":"{{operation}}","lock":"lock{{number}}","holder":"job","expiresAfterMs":{{Lifetime.TotalMilliseconds}}}
            """;
        using var answer = await http.PostAsync("/v1/lock?timeout=30s", new StringContent(request));
        Assert.Contains("\"held\":true", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }
}
