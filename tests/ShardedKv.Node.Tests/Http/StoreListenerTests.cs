using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using ShardedKv.Node.Http;
using ShardedKv.Node.Server;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Http;

public class StoreListenerTests
{
    [Fact]
    public async Task A_node_that_leaves_answers_and_each_connection_ends_with_its_answer()
    {
        await using var listener = await StoreListener.StartAsync(
            new HttpSettings(new IPEndPoint(IPAddress.Loopback, 0), TimeSpan.FromSeconds(1)), new MemoryDoor(), NullLoggerFactory.Instance);
        using var http = new HttpClient { BaseAddress = listener.Address };
        using var before = await http.GetAsync(new Uri("/healthz/live", UriKind.Relative));

        listener.Leave();

        using var after = await http.GetAsync(new Uri("/healthz/live", UriKind.Relative));
        Assert.Equal((HttpStatusCode.OK, null, HttpStatusCode.OK, true), (before.StatusCode, before.Headers.ConnectionClose, after.StatusCode, after.Headers.ConnectionClose));
    }

    [Fact]
    public async Task A_taken_port_is_named()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var endPoint = (IPEndPoint)taken.LocalEndpoint;

        var failure = await Assert.ThrowsAsync<PortInUseException>(() => StoreListener.StartAsync(
            new HttpSettings(endPoint, TimeSpan.FromSeconds(1)), new MemoryDoor(), NullLoggerFactory.Instance));

        Assert.Equal(
            $"Port {endPoint.Port} of 127.0.0.1, needed for HTTP, is in use. "
            + "Stop the process that listens on it, or choose another port.", failure.Message);
    }
}
