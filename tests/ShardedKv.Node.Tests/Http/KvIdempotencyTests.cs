using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

/// <summary>The Idempotency-Key of a key's writes; what becomes of it below the door is the shard's to say.</summary>
public abstract class KvIdempotencyTests(Serving serving)
{
    private const string Header = "Host: x\r\nIdempotency-Key: a-1\r\n";

    [Fact]
    public async Task Every_write_has_the_id_of_its_key_and_none_without()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        using var client = served.Connect();

        await client.AskAsync($"PUT /v1/kv/k HTTP/1.1\r\n{Header}Content-Length: 1\r\n\r\nv");
        await client.AskAsync($"PUT /v1/kv/k HTTP/1.1\r\n{Header}If-None-Match: *\r\nContent-Length: 1\r\n\r\nv");
        await client.AskAsync($"POST /v1/kv/k?op=append HTTP/1.1\r\n{Header}Content-Length: 1\r\n\r\nv");
        await client.AskAsync($"POST /v1/kv/k?op=puthash HTTP/1.1\r\n{Header}Content-Length: 1\r\n\r\nv");
        await client.AskAsync($"POST /v1/kv/n?op=increment HTTP/1.1\r\n{Header}Content-Length: 0\r\n\r\n");
        await client.AskAsync($"DELETE /v1/kv/k HTTP/1.1\r\n{Header}\r\n");
        await client.AskAsync("PUT /v1/kv/k HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nv");
        var got = await client.AskAsync($"GET /v1/kv/k HTTP/1.1\r\n{Header}\r\n");

        var id = RequestId.FromText("a-1");
        Assert.Equal(
            [
                (typeof(Put), id), (typeof(CompareAndSet), id), (typeof(Append), id), (typeof(PutHash), id), (typeof(Increment), id), (typeof(Delete), id), (typeof(Put), (RequestId?)null),
            ],
            served.Door.Requests.OfType<KvWrite>().Select(write => (write.GetType(), write.Id)));
        Assert.Equal((200, "v"), (got.Status, got.Body));
    }

    [Theory]
    [InlineData("")]
    [InlineData("a b")]
    [InlineData("a\r\nIdempotency-Key: a")]
    [InlineData("\"\"")]
    [InlineData("\"a b")]
    [InlineData("\"a\" b")]
    [InlineData("long")]
    public async Task A_key_that_is_not_understood_is_refused(string key)
    {
        await using var served = await ServedDoor.StartAsync(serving);

        var answer = await served.AskAsync(
            $"PUT /v1/kv/k HTTP/1.1\r\nHost: x\r\nIdempotency-Key: {(key == "long" ? new string('k', 256) : key)}\r\nContent-Length: 1\r\n\r\nv");

        Assert.Equal(400, answer.Status);
        Assert.Contains("urn:sharded-kv:problem:malformed-idempotency-key\"", answer.Body, StringComparison.Ordinal);
        Assert.Empty(served.Door.Requests);
    }

    [Theory]
    [InlineData("0f8fad5bd9cb469fa16570867728950e;17;15", 204)]
    [InlineData("0f8fad5bd9cb469fa16570867728950e;1;0", 204)]
    [InlineData("0f8fad5bd9cb469fa16570867728950e;17;17", 400)]
    [InlineData("0f8fad5bd9cb469fa16570867728950e;0;-1", 400)]
    [InlineData("0f8fad5bd9cb469fa16570867728950e;17", 400)]
    [InlineData("0f8fad5bd9cb469fa16570867728950e;17;15;1", 400)]
    [InlineData("me;17;15", 400)]
    [InlineData("", 400)]
    public async Task A_clients_number_goes_with_its_key_or_is_refused(string number, int status)
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Next = new Done(new Revision(1));

        var answer = await served.AskAsync($"PUT /v1/kv/k HTTP/1.1\r\n{Header}Write-Number: {number}\r\nContent-Length: 1\r\n\r\nv");

        Assert.Equal(status, answer.Status);
        Assert.Equal(status == 400, answer.Body.Contains("urn:sharded-kv:problem:malformed-write-number\"", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("\"a-1\"", "a-1")]
    [InlineData("\"a-1\";v=2", "a-1")]
    [InlineData("\"a b\"", "a b")]
    [InlineData("\"a\\\"b\\\\c\"", "a\"b\\c")]
    [InlineData("\"a", "\"a")]
    [InlineData("\"a\"b", "\"a\"b")]
    public async Task In_quotes_a_key_names_the_same_write_as_without(string header, string key)
    {
        await using var served = await ServedDoor.StartAsync(serving);

        await served.AskAsync($"PUT /v1/kv/k HTTP/1.1\r\nHost: x\r\nIdempotency-Key: {header}\r\nContent-Length: 1\r\n\r\nv");

        Assert.Equal(RequestId.FromText(key), Assert.IsType<Put>(Assert.Single(served.Door.Requests)).Id);
    }

    [Fact]
    public async Task A_key_that_was_used_for_another_write_is_422()
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Next = new Rejected(RejectReason.RequestIdReused, "reused");

        var answer = await served.AskAsync($"PUT /v1/kv/k HTTP/1.1\r\n{Header}Content-Length: 1\r\n\r\nv");

        Assert.Equal(422, answer.Status);
        Assert.Contains("urn:sharded-kv:problem:idempotency-key-reused\"", answer.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        Header,
        "\"the deadline passed. It is safe to retry with the same Idempotency-Key, on any node: "
        + "the write is applied only once.\"")]
    [InlineData("Host: x\r\n", "\"the deadline passed\"")]
    public async Task Where_the_outcome_is_unknown_it_is_said_that_the_key_may_be_sent_again(string header, string detail)
    {
        await using var served = await ServedDoor.StartAsync(serving);
        served.Door.Next = new OutcomeUnknown("the deadline passed");

        var answer = await served.AskAsync($"PUT /v1/kv/k HTTP/1.1\r\n{header}Content-Length: 1\r\n\r\nv");

        Assert.Equal(504, answer.Status);
        Assert.Contains($"\"detail\":{detail}", answer.Body, StringComparison.Ordinal);
    }
}
