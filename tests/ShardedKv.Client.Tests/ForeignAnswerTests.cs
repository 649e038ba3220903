using Microsoft.AspNetCore.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Client.Tests;

/// <summary>What a proxy, a login page or another route answers is never taken for the store's word.</summary>
public class ForeignAnswerTests
{
    private static readonly Key K = Key.FromText("k");
    private static readonly Put Write = new(K, "v"u8.ToArray());

    [Theory]
    [InlineData(404, ""), InlineData(404, "<html>\u001b[2J</html>"), InlineData(302, ""), InlineData(409, ""),
        InlineData(412, "")]
    [InlineData(404, """{"type":"not-found","title":"Not found","detail":"No such page."}""")]
    [InlineData(410, """{"type":"compacted","title":"Gone","detail":""}""")]
    public async Task Another_servers_error_makes_the_store_unavailable_and_is_not_retried(int status, string body)
    {
        await using var server = await StartAsync(status, body);
        using var client = new KvClient(new KvClientOptions([server.Address]));

        KvAnswer[] answers =
            [await client.AskAsync(new Get(K)), await client.AskAsync(Write), await client.AskAsync(new Delete(K))];

        Assert.All(answers, answer =>
        {
            Assert.Matches("^[ -~]+path prefix[ -~]+$", Assert.IsType<Unavailable>(answer.Reply).Reason);
            Assert.Equal((status, ""), (answer.Problem?.Status, answer.Problem?.Name));
        });
        Assert.Equal(3, server.Requests.Count);
    }

    [Fact]
    public async Task A_fallback_page_is_no_value_and_no_acknowledgement()
    {
        await using var server = await AnyServer.StartAsync(context =>
        {
            (context.Response.Headers.ETag, context.Response.ContentType) = ("\"1234\"", "text/html");
            return context.Response.WriteAsync("<html></html>");
        });
        using var client = new KvClient(new KvClientOptions([server.Address]));

        Assert.IsType<Unavailable>((await client.AskAsync(new Get(K))).Reply);
        Assert.IsType<OutcomeUnknown>((await client.AskAsync(Write)).Reply);
        Assert.Equal(2, server.Requests.Count);
    }

    [Theory, InlineData(404), InlineData(200), InlineData(502)]
    public async Task The_next_address_is_asked_after_one_that_is_not_the_store(int status)
    {
        await using var other = await StartAsync(status, "");
        await using var store = await StoreInProcess.StartAsync(1);
        using var client = new KvClient(new KvClientOptions([other.Address, store.Address]));

        Assert.IsType<Done>((await client.AskAsync(Write)).Reply);
        Assert.IsType<NotFound>((await client.AskAsync(new Get(Key.FromText("absent")))).Reply);
    }

    /// <summary>
    /// A proxy may have passed the write on before it failed, and a later refusal does not undo that.
    /// </summary>
    [Theory, InlineData(503, 503), InlineData(501, 404), InlineData(502, 401)]
    public async Task After_a_proxys_failure_the_outcome_of_a_write_stays_unknown(int first, int later)
    {
        var (answer, _) = await ShortTimeout.RunAsync(WriteAsync, wasTooShort: write => write.Attempts < 2);

        Assert.IsType<OutcomeUnknown>(answer.Reply);
        Assert.NotNull(answer.IdempotencyKey);

        async Task<(KvAnswer Answer, int Attempts)> WriteAsync(TimeSpan timeout)
        {
            var asked = 0;
            await using var server = await AnyServer.StartAsync(context =>
            {
                context.Response.StatusCode = Interlocked.Increment(ref asked) == 1 ? first : later;
                return Task.CompletedTask;
            });
            using var client = new KvClient(new KvClientOptions([server.Address]) { Timeout = timeout });
            return (await client.AskAsync(Write), asked);
        }
    }

    [Fact]
    public async Task A_missing_login_is_a_refusal_that_says_so()
    {
        await using var server = await StartAsync(401, "");
        using var client = new KvClient(new KvClientOptions([server.Address]));

        var refused = Assert.IsType<Rejected>((await client.AskAsync(new Get(K))).Reply);

        Assert.StartsWith("status 401: The server requires credentials", refused.Detail, StringComparison.Ordinal);
    }

    /// <summary>Such as a problem that a later version has added, or a known name with another status.</summary>
    [Theory, InlineData(409, "frozen"), InlineData(412, "frozen"), InlineData(410, "not-found")]
    public async Task An_unknown_problem_of_the_store_is_reported_as_unknown(int status, string name)
    {
        await using var server = await StartAsync(status, ProblemOf(name));
        using var client = new KvClient(new KvClientOptions([server.Address]));

        var (read, write) = (await client.AskAsync(new Get(K)), await client.AskAsync(Write));

        var reason = $"the node responded with {status} '{name}', which this client does not know; "
            + "upgrade the client. The node says: Ask later.";
        Assert.Equal(new Unavailable(reason), read.Reply);
        Assert.Equal(new OutcomeUnknown(reason), write.Reply);
        Assert.Equal(name, write.Problem?.Name);
    }

    [Fact]
    public async Task A_write_whose_body_stalled_is_sent_to_the_next_node()
    {
        await using var stalled = await StartAsync(408, ProblemOf("body-stalled"));
        await using var next = await AnyServer.StartAsync(AnyServer.ValueAsync);
        using var client = new KvClient(new KvClientOptions([stalled.Address, next.Address]));

        Assert.Equal(new Done(new Revision(7)), (await client.AskAsync(Write)).Reply);
    }

    private static string ProblemOf(string name) =>
        $$"""{"type":"urn:sharded-kv:problem:{{name}}","title":"Refused","detail":"Ask later."}""";

    private static Task<AnyServer> StartAsync(int status, string body) => AnyServer.StartAsync(context =>
    {
        context.Response.StatusCode = status;
        return context.Response.WriteAsync(body);
    });
}
