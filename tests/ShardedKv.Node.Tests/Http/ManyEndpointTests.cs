using System.Text;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

public abstract class ManyEndpointTests(Serving serving)
{
    [Fact]
    public async Task Each_key_gets_what_it_would_be_answered_by_itself()
    {
        await using var served = await ServedDoor.StartAsync(serving);

        var put = await AskAsync(served, "/v1/put-many", """[{"key":"ключ","value":"a \"b\""},{"key64":"_wA","value64":"_w"},{"key":"from a listing","revision":7,"value":""}]""");
        var got = await AskAsync(served, "/v1/get-many", """["ключ",{"key64":"_wA"},"absent",{"key":"from a listing"},"ключ"]""");

        Assert.Equal((200, "application/json", "[\n{\"revision\":1},\n{\"revision\":2},\n{\"revision\":3}\n]\n"), (put.Status, put.Header("Content-Type"), put.Body));
        var lines = got.Body.Split('\n');
        Assert.Equal(["[", "{\"revision\":1,\"value\":\"a \\\"b\\\"\"},", "{\"revision\":2,\"value64\":\"_w\"},"], lines[..3]);
        Assert.StartsWith("{\"type\":\"urn:sharded-kv:problem:not-found\"", lines[3], StringComparison.Ordinal);
        Assert.Equal(["{\"revision\":3,\"value\":\"\"},", "{\"revision\":1,\"value\":\"a \\\"b\\\"\"}", "]", ""], lines[4..]);
        Assert.True(SessionToken.TryParse(got.Header("Session-Token")!, out var seen));
        Assert.Equal(new Revision(3), seen.Of(default));
    }

    [Fact]
    public async Task Tier_id_time_and_expiry_come_with_it()
    {
        await using var served = await ServedDoor.StartAsync(serving);

        await AskAsync(served, "/v1/get-many?read=bounded&max-staleness=5s&timeout=2s", """["k"]""");
        Assert.Equal(TimeSpan.FromSeconds(2), served.Door.LastDeadline);
        await AskAsync(served, "/v1/put-many", """[{"key":"k","value":"v","expiresAfterMs":1500}]""", "Idempotency-Key: a-1\r\n");

        Assert.Equal(ReadTier.Bounded(TimeSpan.FromSeconds(5)), Assert.IsType<GetMany>(served.Door.Requests[0]).Tier);
        var put = Assert.IsType<PutMany>(served.Door.Requests[1]);
        Assert.Equal((RequestId.FromText("a-1"), TimeSpan.FromMilliseconds(1500)), (put.Id!.Value, put.Puts[0].ExpiresAfter));
    }

    [Fact]
    public async Task Keys_that_have_failed_have_their_problem_at_their_places()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Next = new ManyAnswered([new Found("v"u8.ToArray(), new Revision(1)) { ExpiresIn = TimeSpan.FromSeconds(3) }, new OutcomeUnknown("who knows"), new Unavailable("nobody")]);

        var answer = await AskAsync(served, "/v1/put-many", """[{"key":"k","value":""}]""", "Idempotency-Key: a-1\r\n");

        Assert.Equal(200, answer.Status);
        Assert.Contains("{\"revision\":1,\"value\":\"v\",\"expiresInMs\":3000}", answer.Body, StringComparison.Ordinal);
        Assert.Contains(
            "\"status\":504,\"detail\":\"who knows. It is safe to retry with the same Idempotency-Key", answer.Body,
            StringComparison.Ordinal);
        Assert.Contains("\"status\":503,\"detail\":\"nobody\"", answer.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("get-many", "{}", 400, "The JSON is not a list: the keys must be a list such as")]
    [InlineData("get-many", "[1]", 400, "Element 1 must be an object, not 1.")]
    [InlineData("get-many", """["a",""]""", 400, "Element 2 has a key of 0 bytes; a key must have 1 to 4096 bytes.")]
    [InlineData(
        "get-many", """[{"key":"a","value":"v"}]""", 400,
        "Element 1 has the unknown field 'value'; a key takes key, key64.")]
    [InlineData("get-many?op=get", "[]", 400, "/v1/get-many takes timeout, read and max-staleness.")]
    [InlineData("put-many", """[{"key":"a","value":"v"},{"key":"a"}]""", 400, "Put 2 has no value.")]
    [InlineData(
        "put-many", """[{"op":"put","key":"a","value":"v"}]""", 400,
        "Put 1 has the unknown field 'op'; a put takes key, key64, value, value64, expiresAfterMs.")]
    [InlineData("put-many", """[{"key":"\ud800","value":"v"}]""", 400, "A string in the JSON is not valid Unicode")]
    [InlineData("put-many?read=lease", "[]", 400, "/v1/put-many takes only timeout.")]
    public async Task What_is_not_understood_is_named_with_its_place(string target, string body, int status, string detail)
    {
        await using var served = await ServedDoor.StartAsync(serving);

        var answer = await AskAsync(served, "/v1/" + target, body);

        Assert.Equal(status, answer.Status);
        Assert.Contains($"\"detail\":\"{detail}", answer.Body, StringComparison.Ordinal);
        Assert.Empty(served.Door.Requests);
    }

    private static Task<RawResponse> AskAsync(ServedDoor served, string target, string body, string headers = "") => served.AskAsync(
        $"POST {target} HTTP/1.1\r\nHost: x\r\n{headers}Content-Length: {Encoding.UTF8.GetByteCount(body)}\r\n\r\n{Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(body))}");
}
