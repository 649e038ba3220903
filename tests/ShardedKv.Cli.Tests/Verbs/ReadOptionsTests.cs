using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

public class ReadOptionsTests
{
    private const string Absent = "HTTP/1.1 404 Not Found\r\nConnection: close\r\n\r\n"
        + """{"type":"urn:sharded-kv:problem:not-found","title":"Not found","detail":"The key is absent."}""";

    private const string Done = "HTTP/1.1 204 No Content\r\nETag: \"1\"\r\n\r\n";

    [Theory]
    [InlineData("", "")]
    [InlineData("--read linearizable", "")]
    [InlineData("--read lease", "&read=lease")]
    [InlineData("--read session --token CAESBAMHBQk", "&read=session")]
    [InlineData("--read bounded --max-staleness 5s", "&read=bounded&max-staleness=5000ms")]
    [InlineData("--read eventual", "&read=eventual")]
    [InlineData("--timeout 10s", "&timeout=9700ms")]
    public async Task Get_asks_for_its_tier_with_its_bound(string options, string target)
    {
        using var server = new ScriptedServer(Absent);

        var code = await RunAsync(server, ["get", "k", .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries)]);

        Assert.Equal(1, code);
        Assert.StartsWith($"GET /v1/kv?key64=aw{target} HTTP/1.1\r\n", server.Received, StringComparison.Ordinal);
        Assert.Equal(options.Contains("--token", StringComparison.Ordinal), server.Received.Contains("\r\nSession-Token: CAESBAMHBQk\r\n", StringComparison.Ordinal));
    }

    /// <summary>Exit code 3, as when the node refused it, and nothing is sent.</summary>
    [Theory]
    [InlineData("--read bounded"), InlineData("--max-staleness 5s"), InlineData("--read lease --max-staleness 5s"), InlineData("--read newest")]
    [InlineData("--read bounded --max-staleness soon")]
    public async Task What_no_node_takes_is_refused(string options)
    {
        using var server = new ScriptedServer(Absent);

        Assert.Equal((3, ""), (await RunAsync(server, ["get", "k", .. options.Split(' ')]), server.Received));
    }

    /// <summary>Exit code 3: the node refuses a tier that it does not have there.</summary>
    [Theory]
    [InlineData("query", "query"), InlineData("query 7", "query?number=7")]
    [InlineData("query --read eventual", "query?read=eventual"), InlineData("query 7 --read a&b", "query?number=7&read=a%26b")]
    public async Task Query_leaves_its_tier_to_the_node(string line, string target)
    {
        using var server = new ScriptedServer("HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n");

        var code = await RunAsync(server, line.Split(' '));

        Assert.Equal(3, code);
        Assert.StartsWith($"GET /v1/controller/{target} HTTP/1.1\r\n", server.Received, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_write_sends_its_token_beside_its_condition_and_its_idempotency_key()
    {
        using var server = new ScriptedServer(Done);

        var code = await RunAsync(server, "cas", "k", "v", "--if-absent", "--token", "CAESBAMHBQk", "--idempotency-key", "once");

        Assert.Equal(0, code);
        Assert.All(
            ["If-None-Match: *", "Session-Token: CAESBAMHBQk", "Idempotency-Key: once"],
            header => Assert.Contains($"\r\n{header}\r\n", server.Received, StringComparison.Ordinal));
    }

    /// <summary>Nothing is sent: it would be a header of the caller's making.</summary>
    [Theory]
    [InlineData("get", "--token", "CAE\r\nX: y")]
    [InlineData("delete", "--idempotency-key", "once\r\nX: y")]
    [InlineData("delete", "--idempotency-key", "")]
    [InlineData("delete", "--timeout", "soon")]
    public async Task What_cannot_be_sent_is_a_usage_error(string verb, string option, string text)
    {
        using var server = new ScriptedServer(Absent);

        var code = await RunAsync(server, verb, "k", option, text);

        Assert.Equal((2, ""), (code, server.Received));
    }

    private static Task<int> RunAsync(ScriptedServer server, params string[] arguments) =>
        CommandLine.RunAsync([.. arguments, "--address", server.Address.ToString()]);
}
