using System.Text;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Tests.Fakes;
using ShardedKv.TestKit;

namespace ShardedKv.Node.Tests.Http;

public abstract class TransactionEndpointTests(Serving serving)
{
    [Fact]
    public async Task The_answer_says_which_list_was_done_for_which_key_and_has_each_reply_at_its_place()
    {
        await using var served = await StartAsync();
        const string Transaction = """
            {
              "if": [{"key":"{t}ключ","ifAbsent":true}],
              "then": [
                {"op":"put","key":"{t}ключ","value":"a \"b\""}, {"op":"get","key":"{t}ключ"}, {"op":"put","key64":"e3R9_w","value64":"_w"}, {"op":"get","key64":"e3R9_w"},
                {"op":"increment","key":"{t}n","by":-5}, {"op":"delete","key":"{t}absent"}, // counts
              ],
              "else": [{"op":"get","key":"{t}n"}]
            }
            """;

        var first = await AskAsync(served, Transaction);
        var second = await AskAsync(served, Transaction);

        Assert.Equal((200, "application/json"), (first.Status, first.Header("Content-Type")));
        var lines = first.Body.Split('\n');
        Assert.Equal(
            ["{\"held\":true,\"replies\":[", "{\"revision\":1},", "{\"revision\":1,\"value\":\"a \\\"b\\\"\"},", "{\"revision\":2},", "{\"revision\":2,\"value64\":\"_w\"},", "{\"revision\":3,\"value\":\"-5\"},"],
            lines[..6]);
        Assert.StartsWith("{\"type\":\"urn:sharded-kv:problem:not-found\"", lines[6], StringComparison.Ordinal);
        Assert.Equal("]}", lines[7]);
        Assert.Equal("{\"held\":false,\"conflict\":\"{t}ключ\",\"replies\":[\n{\"revision\":3,\"value\":\"-5\"}\n]}\n", second.Body);
        Assert.Equal("{\"held\":false,\"conflict64\":\"_w\",\"replies\":[\n]}\n", (await AskAsync(served, "{\"if\":[{\"key64\":\"_w\",\"ifPresent\":true}]}")).Body);
    }

    [Fact]
    public async Task A_minimal_answer_has_only_the_outcome_unless_a_session_needs_its_token()
    {
        await using var served = await StartAsync();
        const string Counting = """{"then":[{"op":"increment","key":"a"},{"op":"increment","key":"b"}]}""";
        const string Prefer = "Prefer: wait=5, Return=minimal\r\n";
        var token = (await AskAsync(served, Counting)).Header("Session-Token");

        var minimal = await AskAsync(served, Counting, headers: Prefer);
        var inSession = await AskAsync(served, Counting, headers: $"{Prefer}Session-Token: {token}\r\n");

        Assert.Equal(("{\"held\":true,\"replies\":[\n]}\n", null), (minimal.Body, minimal.Header("Session-Token")));
        Assert.Contains("\"value\":\"3\"", inSession.Body, StringComparison.Ordinal);
        Assert.NotEqual(token, inSession.Header("Session-Token"));
    }

    [Fact]
    public async Task An_operation_that_is_refused_is_named_and_nothing_is_done()
    {
        await using var served = await StartAsync();
        await AskAsync(served, """{"then":[{"op":"put","key":"имя","value":"dave"}]}""");

        var refused = await AskAsync(served, """{"then":[{"op":"put","key":"a","value":"1"},{"op":"put","key":"b","value":"1"},{"op":"put","key":"c","value":"1"},{"op":"increment","key":"имя"}]}""");

        Assert.Equal((409, "application/problem+json"), (refused.Status, refused.Header("Content-Type")));
        Assert.Contains("urn:sharded-kv:problem:not-a-number\"", refused.Body, StringComparison.Ordinal);
        Assert.Contains("\"detail\":\"the key's value is 'dave'", refused.Body, StringComparison.Ordinal);
        Assert.Contains("\"key\":\"имя\"", refused.Body, StringComparison.Ordinal);
        var left = await AskAsync(served, """{"if":[{"key":"a","ifAbsent":true},{"key":"b","ifAbsent":true},{"key":"c","ifAbsent":true}]}""");
        Assert.StartsWith("{\"held\":true", left.Body, StringComparison.Ordinal);
    }

    /// <summary>Over several shards, too.</summary>
    [Fact]
    public async Task Sent_again_under_its_key_it_is_answered_as_before_and_a_session_reads_what_it_wrote()
    {
        await using var served = await StartAsync();
        const string Transaction = """{"then":[{"op":"increment","key":"a"},{"op":"increment","key":"b"},{"op":"increment","key":"c"},{"op":"increment","key":"d"}]}""";

        var first = await AskAsync(served, Transaction, "?timeout=2s", "Idempotency-Key: a-1\r\n");
        Assert.Equal((RequestId.FromText("a-1"), TimeSpan.FromSeconds(2)), (((KvWrite)served.Door.Requests[0]).Id!.Value, served.Door.LastDeadline));
        var second = await AskAsync(served, Transaction, "", "Idempotency-Key: a-1\r\n");
        var third = await AskAsync(served, Transaction);

        Assert.Equal(4, first.Body.Split("\"value\":\"1\"").Length - 1);
        Assert.Equal(first.Body, second.Body);
        Assert.Equal(4, third.Body.Split("\"value\":\"2\"").Length - 1);
        Assert.True(SessionToken.TryParse(third.Header("Session-Token")!, out var seen));
        Assert.NotEmpty(seen.Marks);
    }

    [Theory]
    [InlineData("", "The text is not JSON")]
    [InlineData("[]", "The JSON is not an object: a transaction must be an object such as")]
    [InlineData(
        """{"when":[]}""", "The transaction has the unknown field 'when'; the valid fields are if, then and else.")]
    [InlineData("""{"then":{"op":"get","key":"k"}}""", "The transaction's then field is not a list")]
    [InlineData(
        """{"if":[{"key":"k"}]}""",
        "In if, comparison 1 has no condition; use ifRevision, ifValue, ifAbsent or ifPresent.")]
    [InlineData(
        """{"if":[{"key":"k","value":"v"}]}""",
        "In if, comparison 1 has the unknown field 'value'; a comparison takes key, key64, ifRevision,")]
    [InlineData("""{"if":[{"key":"k","ifAbsent":true,"ifRevision":1}]}""", "In if, comparison 1 has more than one condition.")]
    [InlineData(
        """{"then":[{"op":"get","key":"k"},{"key":"k"}]}""",
        "In then, operation 2 has no op; the valid ops are get, put,")]
    [InlineData("""{"else":[{"op":"get"}]}""", "In else, operation 1 has no key.")]
    public async Task What_is_no_transaction_is_named_with_its_place(string body, string detail)
    {
        await using var served = await StartAsync();

        var answer = await AskAsync(served, body);

        Assert.Equal(400, answer.Status);
        Assert.Contains("urn:sharded-kv:problem:malformed-transaction\"", answer.Body, StringComparison.Ordinal);
        Assert.Contains($"\"detail\":\"{detail}", answer.Body, StringComparison.Ordinal);
        Assert.Empty(served.Door.Requests);
    }

    /// <summary>By the store, whose bounds they are.</summary>
    [Fact]
    public async Task What_is_empty_or_too_long_is_refused_with_the_reason()
    {
        await using var served = await StartAsync();

        var empty = await AskAsync(served, "{}");
        var many = await AskAsync(served, $"{{\"then\":[{string.Join(',', Enumerable.Repeat("""{"op":"get","key":"k"}""", 1001))}]}}");

        Assert.Equal((400, 413), (empty.Status, many.Status));
        Assert.Contains("the transaction is empty", empty.Body, StringComparison.Ordinal);
        Assert.Contains("1001 comparisons and operations, at most 1000 are allowed", many.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET", "/v1/transaction", 405)]
    [InlineData("POST", "/v1/transaction?read=lease", 400)]
    public async Task It_takes_post_and_a_timeout(string method, string target, int status)
    {
        await using var served = await StartAsync();

        Assert.Equal(status, (await served.AskAsync($"{method} {target} HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n{{}}")).Status);
    }

    private async Task<ServedDoor> StartAsync()
    {
        var served = await ServedDoor.StartAsync(serving);
        var store = new KvTestRegion();
        served.Door.Instead = (request, deadline, cancellation) => store.AskAsync(request, deadline, cancellation);
        return served;
    }

    private static async Task<RawResponse> AskAsync(ServedDoor served, string body, string query = "", string headers = "")
    {
        var text = Encoding.UTF8.GetBytes(body);
        var answer = await served.AskAsync($"POST /v1/transaction{query} HTTP/1.1\r\nHost: x\r\n{headers}Content-Length: {text.Length}\r\n\r\n{Encoding.Latin1.GetString(text)}");
        return answer with { Body = Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(answer.Body)) };
    }
}
