using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

public abstract class ExpiryTests(Serving serving)
{
    private static readonly Key K = Key.FromText("k");

    [Theory]
    [InlineData("PUT /v1/kv/k?expires-after=1500ms", 1.5)]
    [InlineData("PUT /v1/kv/k?expires-after=10m", 600.0)]
    [InlineData("PUT /v1/kv/k?expires-after=12h", 43_200.0)]
    [InlineData("PUT /v1/kv/k?expires-after=36525d", 36_525.0 * 86_400)]
    [InlineData("PUT /v1/kv/k?expires-after=never", null)]
    [InlineData("PUT /v1/kv/k", null)]
    [InlineData("POST /v1/kv/k?op=expire&expires-after=7s", 7.0)]
    [InlineData("POST /v1/kv/k?op=expire&expires-after=never", null)]
    public async Task A_write_says_how_long_its_key_stays(string line, double? seconds)
    {
        await using var served = await ServedDoor.StartAsync(serving);
        using var client = served.Connect();
        await client.AskAsync(Head("PUT /v1/kv/k"));

        var plain = await client.AskAsync(Head(line));
        var conditional = line.StartsWith("PUT", StringComparison.Ordinal) ? await client.AskAsync(Head(line, "If-Match: *\r\n")) : plain;

        Assert.Equal((204, 204), (plain.Status, conditional.Status));
        Assert.All(served.Door.Requests.Skip(1), request => Assert.Equal(seconds, After(request)?.TotalSeconds));
    }

    [Fact]
    public async Task A_value_says_how_long_it_stays_and_nothing_when_that_is_for_ever()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        using var client = served.Connect();
        served.Door.Next = new Found("v"u8.ToArray(), new Revision(3)) { ExpiresIn = TimeSpan.FromMilliseconds(599_980) };
        var expiring = await client.AskAsync(Head("GET /v1/kv/k"));
        served.Door.Next = new Found("v"u8.ToArray(), new Revision(3));
        var staying = await client.AskAsync(Head("GET /v1/kv/k"));

        Assert.Equal(("599980ms", null), (expiring.Header("Expires-In"), staying.Header("Expires-In")));
    }

    [Theory]
    [InlineData("PUT /v1/kv/k?expires-after=0s", "malformed-expires-after")]
    [InlineData("PUT /v1/kv/k?expires-after=-5s", "malformed-expires-after")]
    [InlineData("PUT /v1/kv/k?expires-after=10", "malformed-expires-after")]
    [InlineData("PUT /v1/kv/k?expires-after=36526d", "malformed-expires-after")]
    [InlineData("PUT /v1/kv/k?expires-after=2147483647d", "malformed-expires-after")]
    [InlineData("PUT /v1/kv/k?expires-after=1s&expires-after=2s", "repeated-parameter")]
    [InlineData("GET /v1/kv/k?expires-after=1s", "misplaced-expires-after")]
    [InlineData("DELETE /v1/kv/k?expires-after=1s", "misplaced-expires-after")]
    [InlineData("POST /v1/kv/k?op=append&expires-after=1s", "misplaced-expires-after")]
    [InlineData("POST /v1/kv/k?op=expire", "misplaced-expires-after")]
    public async Task Anything_else_is_refused_and_changes_nothing(string line, string problem)
    {
        await using var served = await ServedDoor.StartAsync(serving);
        using var client = served.Connect();

        var refused = await client.AskAsync(Head(line));

        Assert.Equal(400, refused.Status);
        Assert.Contains($"urn:sharded-kv:problem:{problem}\"", refused.Body, StringComparison.Ordinal);
        Assert.Empty(served.Door.Requests);
    }

    private static string Head(string line, string headers = "") => $"{line} HTTP/1.1\r\nHost: x\r\n{headers}Content-Length: 0\r\n\r\n";

    private static TimeSpan? After(KvRequest request)
    {
        Assert.Equal(K, request.Key);
        return request switch
        {
            Put put => put.ExpiresAfter,
            CompareAndSet set => set.ExpiresAfter,
            _ => Assert.IsType<Expire>(request).After,
        };
    }
}
