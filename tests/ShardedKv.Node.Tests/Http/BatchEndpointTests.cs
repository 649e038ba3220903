using System.Text;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

public abstract class BatchEndpointTests(Serving serving)
{
    [Fact]
    public async Task Each_operation_gets_what_it_would_be_answered_by_itself()
    {
        await using var served = await ServedDoor.StartAsync(serving);

        var answer = await AskAsync(
            served,
            """
            [
              {"op":"put","key":"ключ","value":"a \"b\""}, {"op":"get","key":"ключ"},
              {"op":"put","key64":"_wA","value64":"_w"}, {"op":"get","key64":"_wA"},
              {"op":"increment","key":"n","by":-5}, {"op":"increment","key":"n"}, // counts
              {"op":"put","key":"ключ","value":"c","ifRevision":9}, {"op":"delete","key":"absent"},
            ]
            """);

        Assert.Equal((200, "application/json"), (answer.Status, answer.Header("Content-Type")));
        var lines = answer.Body.Split('\n');
        Assert.Equal(
            ["[", "{\"revision\":1},", "{\"revision\":1,\"value\":\"a \\\"b\\\"\"},", "{\"revision\":2},", "{\"revision\":2,\"value64\":\"_w\"},", "{\"revision\":3,\"value\":\"-5\"},", "{\"revision\":4,\"value\":\"-4\"},"],
            lines[..7]);
        Assert.StartsWith("{\"type\":\"urn:sharded-kv:problem:condition-failed\"", lines[7], StringComparison.Ordinal);
        Assert.StartsWith("{\"type\":\"urn:sharded-kv:problem:not-found\"", lines[8], StringComparison.Ordinal);
        Assert.Equal("]", lines[9]);
    }

    [Fact]
    public async Task Conditions_the_id_and_the_time_come_with_it()
    {
        await using var served = await ServedDoor.StartAsync(serving);

        await AskAsync(
            served,
            """
            [{"op":"put","key":"k","value":"","ifAbsent":true},{"op":"put","key":"k","value":"","ifPresent":true},{"op":"put","key":"k","value":"","ifValue":"x"},
             {"op":"delete","key":"k","ifValue64":"eA"},{"op":"delete","key":"k","ifPresent":true},{"op":"append","key":"k","value":""},{"op":"puthash","key":"k","value":""}]
            """,
            "?timeout=2s",
            "Idempotency-Key: a-1\r\n");

        var batch = Assert.IsType<Batch>(Assert.Single(served.Door.Requests));
        Assert.Equal((RequestId.FromText("a-1"), TimeSpan.FromSeconds(2)), (batch.Id!.Value, served.Door.LastDeadline));
        Assert.Equal(
            [typeof(IfAbsent), typeof(IfPresent), typeof(IfValue), typeof(IfValue), null, null, null],
            batch.Operations.Select(operation => (operation as CompareAndSet)?.Condition.GetType() ?? (operation as CompareAndDelete)?.Condition.GetType()));
        Assert.Equal([typeof(Delete), typeof(Append), typeof(PutHash)], batch.Operations.Skip(4).Select(operation => operation.GetType()));
    }

    [Theory]
    [InlineData("", "The text is not JSON")]
    [InlineData("{}", "The JSON is not a list")]
    [InlineData("[1]", "Operation 1 must be an object, not 1.")]
    [InlineData("""[{"op":"get","key":"k"},{"key":"k"}]""", "Operation 2 has no op; the valid ops are get, put,")]
    [InlineData("""[{"op":"set","key":"k"}]""", "Operation 1 has the unknown op 'set'; the valid ops are get, put,")]
    [InlineData("""[{"op":"get"}]""", "Operation 1 has no key.")]
    [InlineData("""[{"op":"get","key":""}]""", "Operation 1 has a key of 0 bytes; a key must have 1 to 4096 bytes.")]
    [InlineData("""[{"op":"get","key":"k","key64":"aw"}]""", "Operation 1 has both key and key64.")]
    [InlineData("""[{"op":"get","key64":"k$"}]""", "Operation 1 has a key64 that is not base64url")]
    [InlineData("""[{"op":"get","key":"\ud800"}]""", "A string in the JSON is not valid Unicode")]
    [InlineData("""[{"op":"put","key":"k"}]""", "Operation 1 has no value.")]
    [InlineData(
        """[{"op":"put","key":"k","value":[1]}]""",
        "Operation 1 has an invalid value: it must be a string in quotes, not [1].")]
    [InlineData(
        """[{"op":"get","key":"k","value":"v"}]""", "Operation 1 has the unknown field 'value'; get takes key, key64.")]
    [InlineData(
        """[{"op":"increment","key":"k","by":1.5}]""",
        "Operation 1 has an invalid by: it must be a 64-bit integer, not 1.5.")]
    [InlineData("""[{"op":"put","key":"k","value":"v","ifAbsent":true,"ifRevision":1}]""", "Operation 1 has more than one condition.")]
    [InlineData(
        """[{"op":"put","key":"k","value":"v","ifAbsent":"yes"}]""",
        "Operation 1 has an invalid ifAbsent: it must be true or false")]
    public async Task What_is_no_batch_is_named_with_its_place(string body, string detail)
    {
        await using var served = await ServedDoor.StartAsync(serving);

        var answer = await AskAsync(served, body);

        Assert.Equal(400, answer.Status);
        Assert.Contains("urn:sharded-kv:problem:malformed-batch\"", answer.Body, StringComparison.Ordinal);
        Assert.Contains($"\"detail\":\"{detail}", answer.Body, StringComparison.Ordinal);
        Assert.Empty(served.Door.Requests);
    }

    [Theory]
    [InlineData("GET", "/v1/batch", 405)]
    [InlineData("POST", "/v1/batch?op=put", 400)]
    [InlineData("POST", "/v1/batch?timeout=soon", 400)]
    public async Task It_takes_post_and_a_timeout(string method, string target, int status)
    {
        await using var served = await ServedDoor.StartAsync(serving);

        Assert.Equal(status, (await served.AskAsync($"{method} {target} HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n[]")).Status);
    }

    private static Task<RawResponse> AskAsync(ServedDoor served, string body, string query = "", string headers = "") => served.AskAsync(
        $"POST /v1/batch{query} HTTP/1.1\r\nHost: x\r\n{headers}Content-Length: {Encoding.UTF8.GetByteCount(body)}\r\n\r\n{Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(body))}");
}
