using ShardedKv.Cli.Bench;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Bench;

public class BenchRunTests
{
    [Fact]
    public async Task Requests_that_fail_are_counted_by_what_happened()
    {
        // The one connection that this server takes answers twice and closes; nothing accepts the next ones.
        using var server = new ScriptedServer(
            "HTTP/1.1 204 No Content\r\n\r\n", "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n");

        // Three requests must end within this time, also on a busy machine that has not compiled the client yet.
        var time = TimeSpan.FromSeconds(6);
        var settings = new BenchSettings([server.Address], 1, BenchOperation.Put, 3, 10, time, TimeSpan.Zero);

        var result = await new BenchRun(settings, (address, _) => Connect(address), null).RunAsync(default);
        await server.Served;

        Assert.Equal(("put", 1, 3), (result.Operation, result.Clients, result.ValueBytes));
        Assert.Equal(1, result.Errors.GetValueOrDefault("503"));
        Assert.True(result.Errors.GetValueOrDefault("connection") > 0);
        Assert.Equal(1, result.Requests);
        Assert.True(result.ClientMicroseconds > 0);
    }

    [Fact]
    public async Task This_store_gets_the_key_in_the_path_and_must_answer_as_it_does()
    {
        using var server = new ScriptedServer(Ok("a fallback page"), Ok("abc"));
        using var connection = Connect(new Uri(server.Address, "/store/"));

        Assert.Equal("not the store's answer", await connection.PutAsync(42, default));
        Assert.Null(await connection.GetAsync(7, default));

        Assert.Matches(
            "(?s)^PUT /store/v1/kv/bench-0000000042 .*abcGET /store/v1/kv/bench-0000000007 ", server.Received);
    }

    [Fact]
    public async Task Etcd_gets_base64_and_its_answer_without_a_value_does_not_count()
    {
        using var server = new ScriptedServer(Ok("{}"), Ok("""{"kvs":[{}]}"""), Ok("""{"header":{}}"""));
        using var connection = Connect(server.Address, isEtcd: true);

        Assert.Null(await connection.PutAsync(42, default));
        Assert.Null(await connection.GetAsync(42, default));
        Assert.Equal("no value", await connection.GetAsync(42, default));

        var key = Convert.ToBase64String("bench-0000000042"u8);
        Assert.Contains(
            $$"""{"key":"{{key}}","value":"YWJj"}POST /v3/kv/range """, server.Received, StringComparison.Ordinal);
    }

    private static string Ok(string body) => $"HTTP/1.1 200 OK\r\nContent-Length: {body.Length}\r\n\r\n{body}";

    private static HttpBenchConnection Connect(Uri address, bool isEtcd = false) =>
        new(address, "abc"u8.ToArray(), new([address]), new(), isEtcd);
}
