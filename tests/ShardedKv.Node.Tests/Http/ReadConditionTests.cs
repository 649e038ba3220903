using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

/// <summary>If-Match and If-None-Match on reads, as RFC 9110 §13 has them.</summary>
public abstract class ReadConditionTests(Serving serving)
{
    [Theory]
    [InlineData("If-None-Match: \"2\"", 304)]
    [InlineData("If-None-Match: W/\"2\"", 304)]
    [InlineData("If-None-Match: \"1\", \"a,b\", \"2\"", 304)]
    [InlineData("If-None-Match: \"1\"\r\nIf-None-Match: \"2\"", 304)]
    [InlineData("If-None-Match: *", 304)]
    [InlineData("If-None-Match: \"1\"", 200)]
    [InlineData("If-None-Match: \"2-gzip\"", 200)]
    [InlineData("If-None-Match: 2", 200)]
    [InlineData("If-Match: \"2\"", 200)]
    [InlineData("If-Match: \"1\", \"2\"", 200)]
    [InlineData("If-Match: *", 200)]
    [InlineData("If-Match: \"1\"", 412)]
    [InlineData("If-Match: W/\"2\"", 412)]
    [InlineData("If-Match: 2", 400)]
    [InlineData("If-Match: \"2\"\r\nIf-None-Match: \"2\"", 304)]
    [InlineData("If-Match: \"1\"\r\nIf-None-Match: \"2\"", 412)]
    [InlineData("If-Modified-Since: Sat, 29 Oct 1994 19:43:31 GMT", 200)]
    [InlineData("If-Unmodified-Since: Sat, 29 Oct 1994 19:43:31 GMT", 200)]
    [InlineData("Range: bytes=1-\r\nIf-Range: \"2\"", 200)]
    public async Task A_read_is_answered_as_its_condition_says(string header, int status)
    {
        await using var served = await ServedDoor.StartAsync(serving);
        using var client = served.Connect();
        await client.AskAsync("PUT /v1/kv/k HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\na");
        await client.AskAsync("PUT /v1/kv/k HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nvalue");

        var got = await client.AskAsync($"GET /v1/kv/k HTTP/1.1\r\nHost: x\r\n{header}\r\n\r\n");
        var head = await client.AskAsync($"HEAD /v1/kv/k HTTP/1.1\r\nHost: x\r\n{header}\r\n\r\n");

        Assert.Equal((status, status), (got.Status, head.Status));
        Assert.Equal(status == 400 ? null : "\"2\"", got.Header("ETag"));
        Assert.Equal(status is 200 or 304 ? "no-cache" : "no-store", got.Header("Cache-Control"));
        Assert.Equal(status is 200 ? "value" : status is 304 ? "" : got.Body, got.Body);
    }

    /// <summary>RFC 9110 §13.2.1: what would fail without its condition fails as it would.</summary>
    [Theory]
    [InlineData("If-None-Match: *")]
    [InlineData("If-Match: *")]
    [InlineData("If-Match: \"1\"")]
    public async Task An_absent_key_is_not_found_whatever_the_condition(string header)
    {
        await using var served = await ServedDoor.StartAsync(serving);

        var got = await served.AskAsync($"GET /v1/kv/k HTTP/1.1\r\nHost: x\r\n{header}\r\n\r\n");

        Assert.Equal((404, "no-store"), (got.Status, got.Header("Cache-Control")));
    }
}
