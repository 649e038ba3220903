using System.Text.Json.Nodes;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

/// <summary>A problem's detail is printed in terminals and logs, and people act on what it claims.</summary>
public class ProblemTextTests
{
    [Theory]
    [InlineData("/v1/batch", "[{'op':'*'}]")]
    [InlineData("/v1/batch", "[{'op':'get','*':1}]")]
    [InlineData("/v1/batch", "['*']")]
    [InlineData("/v1/batch", "[t*]")]
    [InlineData("/v1/put-many", "[{'key':['*']}]")]
    [InlineData("/v1/transaction", "{'*':[]}")]
    [InlineData("/v1/lock", "{'op':'*'}")]
    [InlineData("/v1/controller/drain", "{'*':1}")]
    [InlineData("/v1/controller/move", "{'shard':'*'}")]
    [InlineData("/v1/controller/drain", "{'nodes':['\\ud800']}")]
    public async Task Input_that_an_error_repeats_is_escaped_and_shortened(string path, string form)
    {
        await using var served = await ServedDoor.StartAsync();
        var input = $"\\u001b[2J{new string('x', 50_000)}\\u202e";
        var body = form.Replace('\'', '"').Replace("*", input, StringComparison.Ordinal);

        var answer = await served.AskAsync($"POST {path} HTTP/1.1\r\nHost: x\r\nContent-Length: {body.Length}\r\n\r\n{body}");

        Assert.Equal(400, answer.Status);
        Assert.Matches("^[ -~]{20,600}$", DetailOf(answer));
    }

    [Fact]
    public async Task So_is_what_the_store_repeats()
    {
        await using var served = await ServedDoor.StartAsync();
        served.Door.Next = new Rejected(RejectReason.Malformed, $"\u001b[2J{new string('x', 50_000)} is not known");

        var answer = await served.AskAsync("GET /v1/kv/k HTTP/1.1\r\nHost: x\r\n\r\n");

        Assert.Matches(@"^\\u001b\[2Jx{900,1000}\.\.\.x{900,1000} is not known$", DetailOf(answer));
    }

    [Fact]
    public async Task No_refusal_for_now_says_that_a_write_with_an_idempotency_key_was_not_done()
    {
        await using var served = await ServedDoor.StartAsync();
        KvReply[] replies =
        [
            new Busy(TimeSpan.FromSeconds(1)), new NotLeader(null), new WrongShard(default),
            new Unavailable("a shard did not answer in time; nothing was done"),
            new ReadOnly("no room; nothing was done"),
        ];

        foreach (var reply in replies)
        {
            served.Door.Next = reply;
            var detail =
                DetailOf(await served.AskAsync("DELETE /v1/kv/k HTTP/1.1\r\nHost: x\r\nIdempotency-Key: a\r\n\r\n"));

            Assert.DoesNotContain("nothing was done", detail, StringComparison.OrdinalIgnoreCase);
            Assert.Contains("this attempt did nothing", detail, StringComparison.Ordinal);
        }
    }

    private static string DetailOf(RawResponse answer) => (string)JsonNode.Parse(answer.Body)!["detail"]!;
}
