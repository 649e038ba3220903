using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Http;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Admission;

/// <summary>A stand-alone node with room for eight connections.</summary>
public sealed class ConnectionLimitTests : IAsyncLifetime
{
    private const int Limit = 8;

    private readonly MemoryDoor _door = new();
    private readonly List<RawClient> _clients = [];
    private readonly TaskCompletionSource<KvReply> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private StoreListener _listener = null!;

    public async Task InitializeAsync()
    {
        _door.Instead = (request, _, cancellation) => request is Watch { From: null }
            ? Task.FromResult<KvReply>(new Watched([], SessionToken.Empty))
            : _answer.Task.WaitAsync(cancellation);
        var settings = new HttpSettings(new IPEndPoint(IPAddress.Loopback, 0), TimeSpan.FromSeconds(60), ConnectionsMax: Limit);
        _listener = await StoreListener.StartAsync(settings, _door, NullLoggerFactory.Instance);
    }

    public async Task DisposeAsync()
    {
        _answer.TrySetResult(new NotFound());
        _clients.ForEach(client => client.Dispose());
        await _listener.DisposeAsync();
    }

    [Theory]
    [InlineData(1_024, 100, 512), InlineData(1_024, 400, 368), InlineData(256, 260, 16), InlineData(65_536, 300, 64_980)]
    public void Connections_leave_descriptors_for_the_node(long limit, long own, int connections) =>
        Assert.Equal(connections, Descriptors.ConnectionsWithin(limit, own));

    [Fact]
    public async Task Watches_leave_a_quarter_of_the_connections_to_other_requests()
    {
        for (var watch = 0; watch < 6; watch++)
        {
            await (await SendAsync("/v1/watch")).ReadUntilAsync("event: begun");
        }

        var refused = await (await SendAsync("/v1/watch")).ReadAsync();

        Assert.Equal((503, "1"), (refused.Status, refused.Header("Retry-After")));
        Assert.Contains("as many watches", refused.Body);
        _answer.SetResult(new NotFound());
        Assert.Equal(404, (await (await SendAsync("/v1/kv/a")).ReadAsync()).Status);
    }

    [Fact]
    public async Task Health_and_metrics_are_answered_while_every_connection_waits_for_the_store()
    {
        for (var sent = 1; sent <= Limit + (ConnectionTable.SpareMax / 2); sent++)
        {
            await SendAsync("/v1/kv/a");
            await UntilAsync(() => Task.FromResult(_door.Requests.Length == sent));
        }

        var refused = await (await SendAsync("/v1/kv/a")).ReadAsync();

        Assert.Equal((503, "close"), (refused.Status, refused.Header("Connection")));
        foreach (var path in new[] { "/healthz/live", "/healthz/ready", "/metrics", "/v1/status" })
        {
            Assert.Equal(200, (await (await SendAsync(path)).ReadAsync()).Status);
        }
    }

    [Fact]
    public async Task Leaked_connections_give_their_places_to_clients_with_a_request()
    {
        for (var leaked = 0; leaked < Limit + (3 * ConnectionTable.SpareMax); leaked++)
        {
            await Connect().SendAsync("GET /v1/k");
        }

        // Only a connection within the limit stays open after its answer.
        await UntilAsync(async () => (await (await SendAsync("/healthz/live")).ReadAsync()).Header("Connection") is null);
    }

    private static async Task UntilAsync(Func<Task<bool>> holds)
    {
        for (var watch = Stopwatch.StartNew(); !await holds(); await Task.Delay(TimeSpan.FromMilliseconds(20)))
        {
            Assert.True(watch.Elapsed < TimeSpan.FromSeconds(20), "It did not come about.");
        }
    }

    private RawClient Connect()
    {
        _clients.Add(new RawClient(_listener.Address));
        return _clients[^1];
    }

    private async Task<RawClient> SendAsync(string target)
    {
        var client = Connect();
        await client.SendAsync($"GET {target} HTTP/1.1\r\nHost: localhost\r\n\r\n");
        return client;
    }
}
