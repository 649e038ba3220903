using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Tests.Fakes;
using ShardedKv.TestKit;

namespace ShardedKv.Node.Tests.Http;

public abstract class LockEndpointTests(Serving serving)
{
    [Fact]
    public async Task A_lock_is_got_waited_for_renewed_and_released()
    {
        await using var served = await StartAsync();

        Assert.Equal("{\"held\":true,\"token\":\"1@größe\",\"expiresInMs\":15000}\n".Replace("größe", "gr%C3%B6%C3%9Fe", StringComparison.Ordinal), (await AskAsync(served, """{"op":"acquire","lock":"größe","holder":"a"}""")).Body);
        Assert.Equal("{\"held\":true,\"token\":\"1@gr%C3%B6%C3%9Fe\",\"expiresInMs\":60000}\n", (await AskAsync(served, """{"op":"renew","lock":"größe","holder":"a","expiresAfterMs":60000}""")).Body);
        Assert.StartsWith("{\"held\":false,\"ahead\":1,\"by\":\"1@gr%C3%B6%C3%9Fe\",\"expiresInMs\":", (await AskAsync(served, """{"op":"acquire","lock":"größe","holder":"b"}""", "?timeout=50ms")).Body, StringComparison.Ordinal);
        var second = AskAsync(served, """{"op":"acquire","lock64":"Z3LDtsOfZQ","holder":"b"}""");
        Assert.StartsWith("{\"held\":false,\"ahead\":2,", (await AskAsync(served, """{"op":"get","lock":"größe"}""")).Body, StringComparison.Ordinal);

        Assert.Equal("{\"held\":false,\"released\":true}\n", (await AskAsync(served, """{"op":"release","lock":"größe","holder":"a"}""")).Body);

        Assert.StartsWith("{\"held\":true,\"token\":\"2@", (await second).Body, StringComparison.Ordinal);
        Assert.Equal("{\"held\":false}\n", (await AskAsync(served, """{"op":"renew","lock":"größe","holder":"a"}""")).Body);
        Assert.Equal("{\"held\":false}\n", (await AskAsync(served, """{"op":"get","lock":"free"}""")).Body);
    }

    [Fact]
    public async Task A_waiter_is_answered_at_once_when_its_node_is_leaving()
    {
        const string Acquire = """{"op":"acquire","lock":"l","holder":"b"}""";
        await using var served = await StartAsync();
        await AskAsync(served, """{"op":"acquire","lock":"l","holder":"a","expiresAfterMs":600000}""");
        var waiting = AskAsync(served, Acquire, "?timeout=60s");
        while (!(await AskAsync(served, """{"op":"get","lock":"l"}""")).Body.Contains("\"ahead\":2"))
        {
            Assert.False(waiting.IsCompleted);
        }

        served.Leave();

        Assert.Equal(504, (await waiting).Status);
        Assert.Contains("The node is stopping.", (await waiting).Body);
        Assert.Equal(503, (await AskAsync(served, Acquire, "?timeout=60s")).Status);
    }

    [Fact]
    public async Task A_request_with_the_token_of_an_earlier_holder_is_refused()
    {
        await using var served = await StartAsync();
        await AskAsync(served, """{"op":"acquire","lock":"l","holder":"a"}""");
        await AskAsync(served, """{"op":"release","lock":"l","holder":"a"}""");
        await AskAsync(served, """{"op":"acquire","lock":"l","holder":"b"}""");
        string[] requests =
        [
            "GET /v1/kv/k HTTP/1.1\r\nHost: x\r\nLock-Token: {0}\r\n\r\n",
            "PUT /v1/kv/k HTTP/1.1\r\nHost: x\r\nLock-Token: {0}\r\nContent-Length: 1\r\n\r\n1",
            "POST /v1/transaction HTTP/1.1\r\nHost: x\r\nLock-Token: {0}\r\nContent-Length: 34\r\n\r\n{{\"then\":[{{\"op\":\"get\",\"key\":\"k\"}}] }}",
        ];

        foreach (var request in requests.Reverse())
        {
            Assert.True((await served.AskAsync(string.Format(null, request, "2@l"))).Status is 200 or 204, request);
        }

        foreach (var request in requests)
        {
            var refused = await served.AskAsync(string.Format(null, request, "1@l"));
            Assert.Equal(409, refused.Status);
            Assert.Contains("urn:sharded-kv:problem:lock-lost\"", refused.Body, StringComparison.Ordinal);
            Assert.Equal(400, (await served.AskAsync(string.Format(null, request, "l"))).Status);
        }

        Assert.Equal(400, (await served.AskAsync("GET /v1/kv?prefix=a HTTP/1.1\r\nHost: x\r\nLock-Token: 2@l\r\n\r\n")).Status);
    }

    [Theory]
    [InlineData("", "The text is not JSON")]
    [InlineData("[]", "Request 1 must be an object")]
    [InlineData("""{"lock":"l"}""", "Request 1 has no op; the valid ops are acquire, renew, release and get.")]
    [InlineData("""{"op":"take","lock":"l"}""", "Request 1 has the unknown op 'take'; the valid ops are acquire,")]
    [InlineData("""{"op":"acquire","holder":"a"}""", "Request 1 has no lock; set it to the lock's name.")]
    [InlineData("""{"op":"acquire","lock":"l"}""", "Request 1 has no holder; set it to")]
    [InlineData(
        """{"op":"release","lock":"l","holder":"a","wait":true}""",
        "Request 1 has the unknown field 'wait'; release takes lock, lock64, holder.")]
    [InlineData(
        """{"op":"acquire","lock":"l","holder":"a","expiresAfterMs":"5s"}""",
        "Request 1 has an invalid expiresAfterMs: it must be a 64-bit integer")]
    public async Task What_is_no_request_for_a_lock_says_why(string body, string detail)
    {
        await using var served = await StartAsync();

        var answer = await AskAsync(served, body);

        Assert.Equal(400, answer.Status);
        Assert.Contains($"\"detail\":\"{detail}", answer.Body, StringComparison.Ordinal);
        Assert.Empty(served.Door.Requests);
    }

    private async Task<ServedDoor> StartAsync()
    {
        var served = await ServedDoor.StartAsync(serving);
        var store = new KvTestRegion();
        served.Door.Instead = (request, deadline, cancellation) => store.AskAsync(request, deadline, cancellation);
        await store.AskAsync(new Put(Key.FromText("k"), default));
        return served;
    }

    private static Task<RawResponse> AskAsync(ServedDoor served, string body, string query = "")
    {
        var text = Encoding.UTF8.GetBytes(body);
        return served.AskAsync($"POST /v1/lock{query} HTTP/1.1\r\nHost: x\r\nContent-Length: {text.Length}\r\n\r\n{Encoding.Latin1.GetString(text)}");
    }
}
