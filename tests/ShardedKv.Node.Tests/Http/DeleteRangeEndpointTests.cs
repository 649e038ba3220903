using ShardedKv.Core.Requests;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

public sealed class DeleteRangeEndpointTests
{
    [Theory]
    [InlineData("""{"prefix":"cart/"}""", "cart/", "cart0")]
    [InlineData("""{"prefix64":"Y2FydC8","from":"cart/2","all":false}""", "cart/2", "cart0")]
    [InlineData("""{"to":"m"}""", null, "m")]
    [InlineData("""{"all":true}""", null, null)]
    public async Task The_range_reaches_the_store_and_the_count_comes_back(string body, string? from, string? to)
    {
        await using var served = await ServedDoor.StartAsync();
        served.Door.Next = new RangeDeleted(3);

        var answer = await AskAsync(served, body);

        Assert.Equal((200, "{\"count\":3}\n"), (answer.Status, answer.Body));
        var range = Assert.IsType<DeleteRange>(Assert.Single(served.Door.Requests)).Range;
        Assert.Equal((from, to), (range.From?.ToString(), range.To?.ToString()));
    }

    [Theory]
    [InlineData("", "The text is not JSON")]
    [InlineData("{}", "has no prefix, from or to"), InlineData("""{"all":false}""", "has no prefix, from or to")]
    [InlineData("""{"prefix":""}""", "has an empty prefix"), InlineData("""{"from64":""}""", "has an empty from")]
    [InlineData("""{"from":"a","to":""}""", "has an empty to"), InlineData("""{"prefix":null}""", "invalid prefix")]
    [InlineData("""{"prefix":"a","all":true}""", "cannot combine all")]
    [InlineData("""{"from":"a","until":"b"}""", "unknown field 'until'")]
    public async Task A_range_that_could_be_a_mistake_deletes_nothing(string body, string detail)
    {
        await using var served = await ServedDoor.StartAsync();

        var answer = await AskAsync(served, body);

        Assert.Equal(400, answer.Status);
        Assert.Contains("urn:sharded-kv:problem:malformed-range", answer.Body, StringComparison.Ordinal);
        Assert.Contains(detail, answer.Body, StringComparison.Ordinal);
        Assert.Empty(served.Door.Requests);
    }

    [Fact]
    public async Task A_refusal_after_the_first_step_says_how_many_keys_are_gone()
    {
        await using var served = await ServedDoor.StartAsync();
        served.Door.Next = new RangePartlyDeleted(1000, new Rejected(RejectReason.LockLost, "the lock has expired"));

        var answer = await AskAsync(served, """{"prefix":"a"}""");

        Assert.Equal(409, answer.Status);
        Assert.EndsWith(
            "\"detail\":\"The request deleted 1000 of the keys, and they stay deleted. "
            + "Its next step was refused: the lock has expired\",\"count\":1000}",
            answer.Body,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_condition_is_refused_instead_of_ignored()
    {
        await using var served = await ServedDoor.StartAsync();

        var answer = await AskAsync(served, """{"prefix":"a"}""", "If-Match: \"7\"\r\n");

        Assert.Equal(400, answer.Status);
        Assert.Empty(served.Door.Requests);
    }

    private static Task<RawResponse> AskAsync(ServedDoor served, string body, string headers = "") => served.AskAsync(
        $"POST /v1/delete-range HTTP/1.1\r\nHost: x\r\n{headers}Content-Length: {body.Length}\r\n\r\n{body}");
}
