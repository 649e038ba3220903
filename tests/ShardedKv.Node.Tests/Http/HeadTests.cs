using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Status;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

public abstract class HeadTests(Serving serving)
{
    [Theory]
    [InlineData("/healthz/live")]
    [InlineData("/healthz/ready")]
    [InlineData("/metrics")]
    [InlineData("/v1/status")]
    [InlineData("/v1/configuration")]
    [InlineData("/v1/controller/operations")]
    [InlineData("/v1/controller/query")]
    [InlineData("/v1/kv/k")]
    [InlineData("/v1/kv/absent")]
    [InlineData("/v1/shards/0/export")]
    [InlineData("/v1/nowhere")]
    public async Task Head_is_answered_as_get_is_without_the_body(string path)
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Known = served.Door.Confirmed = ClusterRecords.WithTwoConfigurations();
        using var client = served.Connect();
        await client.AskAsync("PUT /v1/kv/k HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nvalue");

        var got = await client.AskAsync($"GET {path} HTTP/1.1\r\nHost: x\r\n\r\n");
        var head = await client.AskAsync($"HEAD {path} HTTP/1.1\r\nHost: x\r\n\r\n");
        var after = await client.AskAsync("GET /healthz/live HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal(got.Status, head.Status);
        Assert.NotEqual("", got.Body);
        Assert.Equal("", head.Body);
        Assert.Equal(Lines(got), Lines(head));
        Assert.Equal("live\n", after.Body);
    }

    [Fact]
    public async Task Head_tells_that_a_node_is_not_ready()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Health = new NodeHealth.NotServing("No configuration is known yet.");

        var head = await served.AskAsync("HEAD /healthz/ready HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal((503, "1", "no-store"), (head.Status, head.Header("Retry-After"), head.Header("Cache-Control")));
    }

    /// <summary>The snapshot would be made and thrown away.</summary>
    [Fact]
    public async Task Head_of_an_export_opens_nothing()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Export = _ => new ExportAnswer.Ready(() => throw new InvalidOperationException("it was opened"));

        var head = await served.AskAsync("HEAD /v1/shards/0/export HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal((200, "application/octet-stream"), (head.Status, head.Header("Content-Type")));
    }

    private static IEnumerable<string> Lines(RawResponse response) =>
        response.Headers.Where(header => header.Key != "Date").Select(header => $"{header.Key}: {header.Value}").Order(StringComparer.Ordinal);
}
