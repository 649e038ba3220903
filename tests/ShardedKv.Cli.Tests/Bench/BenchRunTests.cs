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

        var result = await new BenchRun(settings, (address, value) => new HttpBenchConnection(address, new SkvForm(address, value)), null).RunAsync(CancellationToken.None);
        await server.Served;

        Assert.Equal(("put", 1, 3), (result.Operation, result.Clients, result.ValueBytes));
        Assert.Equal(1, result.Errors.GetValueOrDefault("503"));
        Assert.True(result.Errors.GetValueOrDefault("connection") > 0);
        Assert.Equal(1, result.Requests);
        Assert.True(result.ClientMicroseconds > 0);
    }
}
