using System.Net;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Real processes that run out of file descriptors.</summary>
public sealed class ShortageTests : IDisposable
{
    // A few writes fill a segment, and the next one needs a new file.
    private const string SmallSegments =
        "sharded-kv.journal.segmented-log { segment-bytes = 8MiB, write-bytes-max = 4MiB }";

    private static readonly byte[] Value = [.. Enumerable.Range(0, 900_000).Select(at => (byte)(at % 251))];

    private readonly TestFolder _folder = new();

    // One connection to each node, which is made before the shortage.
    private readonly HttpClient _http = new(new SocketsHttpHandler { MaxConnectionsPerServer = 1 });

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [Trait("Category", "Long")]
    [SkippableFact]
    public async Task Replicas_come_back_by_themselves_after_two_of_three_nodes_had_no_file_descriptors()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "prlimit needs Linux");
        await using var nodes = await TestNodes.StartAsync(_folder.Path, 3, SmallSegments);
        var written = new List<string>();
        Assert.Equal(HttpStatusCode.OK, await LiveAsync(nodes[0]));

        // A new log's first segment is small. The next one has room for some writes during the shortage.
        foreach (var node in nodes.All.Take(2))
        {
            await Eventually.HoldsAsync(
                "a write is taken", async () => await PutAsync(node, "early") == HttpStatusCode.NoContent, Output);
        }

        using (OpenFilesLimit.Exhaust(nodes[0]))
        using (OpenFilesLimit.Exhaust(nodes[1]))
        {
            var attempts = 0;
            await Eventually.HoldsAsync("replicas of n1 and n2 fail again after a restart", async () =>
            {
                var key = $"k{attempts++}";
                written.AddRange(await PutAsync(nodes[2], key) == HttpStatusCode.NoContent ? [key] : []);
                return nodes.All.Take(2).All(node => node.Output.Contains("from its disk in 00:00:02"));
            }, Output);
            Assert.Equal(HttpStatusCode.OK, await LiveAsync(nodes[0]));
        }

        await nodes.Status.WaitForAsync(nodes[0].Address, "all replicas are back", StatusClient.Level);
        Assert.NotEmpty(written);
        foreach (var node in nodes.All)
        {
            await Eventually.HoldsAsync(
                "a write is taken", async () => await PutAsync(node, node.Name) == HttpStatusCode.NoContent, Output);
            Assert.DoesNotContain("stays down", node.Output);
            Assert.DoesNotContain("Could not load", node.Output);
        }

        foreach (var key in written)
        {
            Assert.Equal(Value, await _http.GetByteArrayAsync(new Uri(nodes[0].Address, $"/v1/kv/{key}")));
        }

        Assert.Matches("file descriptors", nodes[0].Output);
        await nodes.StopAsync();

        string Output() => string.Join('\n', nodes.All.Select(node => node.Output));
    }

    [Trait("Category", "Long")]
    [SkippableFact]
    public async Task A_node_whose_shortage_does_not_pass_fails_liveness_and_then_exits_for_its_supervisor()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "prlimit needs Linux");
        await using var nodes = await TestNodes.StartAsync(
            _folder.Path, 1, $"{SmallSegments}\nsharded-kv.liveness {{ shortage-max = 500ms, exit-after = 4s }}");
        var node = nodes[0];
        await Eventually.HoldsAsync(
            "a write is taken", async () => await PutAsync(node, "kept") == HttpStatusCode.NoContent, () => node.Output);

        using (OpenFilesLimit.Exhaust(node))
        {
            await Eventually.HoldsAsync("liveness fails", async () =>
            {
                if (!node.Output.Contains("from its disk in"))
                {
                    await PutAsync(node, "lost");
                }

                return await LiveAsync(node) == HttpStatusCode.ServiceUnavailable;
            }, () => node.Output);

            Assert.True(await node.EndedAsync() == 1, node.Output);
        }

        Assert.Matches("exiting.*replica of g", node.Output);
        node.Start();
        await nodes.HaveLeadersAsync();
        Assert.Equal(Value, await _http.GetByteArrayAsync(new Uri(node.Address, "/v1/kv/kept")));
    }

    private async Task<HttpStatusCode> LiveAsync(TestNode node)
    {
        using var answer = await _http.GetAsync(new Uri(node.Address, "/healthz/live"));
        return answer.StatusCode;
    }

    private async Task<HttpStatusCode> PutAsync(TestNode node, string key)
    {
        using var content = new ByteArrayContent(Value);
        using var answer = await _http.PutAsync(new Uri(node.Address, $"/v1/kv/{key}?timeout=1s"), content);
        return answer.StatusCode;
    }
}
