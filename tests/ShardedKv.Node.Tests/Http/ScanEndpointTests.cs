using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

public abstract class ScanEndpointTests(Serving serving)
{
    private static readonly Scan All = new(KeyRange.All);

    public static TheoryData<string, Scan> Queries => new()
    {
        { "", All },
        { "?prefix=cart%2F", new Scan(KeyRange.Prefix("cart/")) },
        { "?prefix=a+b/../%00&from=&to=", new Scan(KeyRange.Prefix("a+b/../\0")) },
        { "?prefix64=_w", new Scan(new KeyRange(Key.Of(new byte[] { 0xFF }), null)) },
        { "?from=b&to=d&after=c&limit=10000&order=descending&content=keys", new Scan(new KeyRange(Key.FromText("b"), Key.FromText("d"))) { After = Key.FromText("c"), Limit = 10_000, Descending = true, Content = ScanContent.Keys } },
        { "?prefix=c&from=cart&to=d", new Scan(new KeyRange(Key.FromText("cart"), Key.FromText("d"))) },
        { "?content=count&order=ascending&read=eventual", All with { Content = ScanContent.Count, Tier = ReadTier.Eventual } },
    };

    [Theory, MemberData(nameof(Queries))]
    public async Task The_query_says_what_to_scan(string query, Scan expected)
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Next = new Scanned([], 0, null);

        await served.AskAsync($"GET /v1/kv{query} HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal(expected, Assert.Single(served.Door.Requests));
    }

    /// <summary>The text "_w" and the byte that is "_w" in base64url must not look the same.</summary>
    [Fact]
    public async Task Text_stays_text_and_other_bytes_have_another_name()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Next = new Scanned(
            [
                new ScannedRow(Key.FromText("_w"), new Revision(4), "ключ \"<b>\"\n"u8.ToArray()),
                new ScannedRow(Key.Of(new byte[] { 0xFF }), new Revision(5), new byte[] { 0xC3 }),
            ],
            2,
            Key.FromText("a/b"));

        var answer = await served.AskAsync("GET /v1/kv HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal((200, "application/json", "no-store"), (answer.Status, answer.Header("Content-Type"), answer.Header("Cache-Control")));
        Assert.Equal(
            """{"count":2,"next64":"YS9i","rows":[{"key":"_w","revision":4,"value":"ключ \"\u003Cb\u003E\"\n"},{"key64":"_w","revision":5,"value64":"ww"}]}""", Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(answer.Body)));
    }

    [Theory, InlineData("keys", """{"count":1,"rows":[{"key":"k","revision":4}]}"""), InlineData("count", """{"count":1}""")]
    public async Task What_was_not_asked_for_is_not_there(string content, string body)
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Next = new Scanned(content == "keys" ? [new ScannedRow(Key.FromText("k"), new Revision(4), default)] : [], 1, null);

        Assert.Equal(body, (await served.AskAsync($"GET /v1/kv?content={content} HTTP/1.1\r\nHost: x\r\n\r\n")).Body);
    }

    [Fact]
    public async Task A_session_goes_on_with_what_was_seen_of_all_shards()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        var cluster = new ClusterId(Guid.NewGuid());
        SessionToken Seen(params (int Shard, long Revision)[] marks) =>
            marks.Aggregate(SessionToken.Empty, (token, mark) => token.With(new ShardMark(new ShardId(mark.Shard), new Revision(mark.Revision), cluster)));
        served.Door.Next = new Scanned([], 0, null) { Seen = Seen((1, 5), (2, 5)) };

        var answer = await served.AskAsync($"GET /v1/kv?read=session HTTP/1.1\r\nHost: x\r\nSession-Token: {Seen((0, 3), (2, 9)).ToText()}\r\n\r\n");

        Assert.Equal(Seen((0, 3), (1, 5), (2, 9)).ToText(), answer.Header("Session-Token"));
        Assert.Equal(ReadTier.Session(Seen((0, 3), (2, 9))), Assert.IsType<Scan>(Assert.Single(served.Door.Requests)).Tier);
    }

    [Theory]
    [InlineData("colour=red", 400, "unknown-parameter"), InlineData("op=append", 400, "unknown-parameter"), InlineData("limit=0", 400, "malformed-limit")]
    [InlineData("limit=10001", 400, "malformed-limit"), InlineData("limit=ten", 400, "malformed-limit"), InlineData("limit=", 400, "malformed-limit")]
    [InlineData("order=up", 400, "unknown-order"), InlineData("content=all", 400, "unknown-content"), InlineData("from64=%24", 400, "malformed-key64")]
    [InlineData("prefix=a&prefix64=YQ", 400, "repeated-parameter"), InlineData("prefix=%2", 400, "malformed-percent-encoding")]
    [InlineData("timeout=61s", 400, "malformed-timeout"), InlineData("read=new", 400, "unknown-read"), InlineData("max-staleness=5s", 400, "misplaced-max-staleness")]
    public async Task What_is_wrong_with_a_scan_is_named(string query, int status, string name)
    {
        await using var served = await ServedDoor.StartAsync(serving);

        var answer = await served.AskAsync($"GET /v1/kv?{query} HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal(status, answer.Status);
        Assert.StartsWith($"{{\"type\":\"urn:sharded-kv:problem:{name}\"", answer.Body, StringComparison.Ordinal);
        Assert.Empty(served.Door.Requests);
    }

    [Fact]
    public async Task A_key_that_is_too_long_and_a_store_that_cannot_answer_are_told_as_elsewhere()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Next = new Unavailable("s3 has no leader");

        var tooLong = await served.AskAsync($"GET /v1/kv?from={new string('k', 4097)} HTTP/1.1\r\nHost: x\r\n\r\n");
        var away = await served.AskAsync("GET /v1/kv HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Equal((413, 503, "1"), (tooLong.Status, away.Status, away.Header("Retry-After")));
    }
}
