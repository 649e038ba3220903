using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Http;
using ShardedKv.Node.Server;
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
        _door.Instead = (request, _, cancellation) => request switch
        {
            Watch { From: null } => Task.FromResult<KvReply>(new Watched([], SessionToken.Empty)),
            RenewLock renew => Task.FromResult<KvReply>(new LockHeld(new LockToken(renew.Key, 1), renew.For)),
            _ => _answer.Task.WaitAsync(cancellation),
        };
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
        Assert.Contains("its limit of watches", refused.Body);
        _answer.SetResult(new NotFound());
        Assert.Equal(404, (await (await SendAsync("/v1/kv/a")).ReadAsync()).Status);
    }

    [Fact]
    public async Task Health_and_metrics_are_answered_while_every_connection_waits_for_the_store()
    {
        await TakeAllConnectionsAsync();

        var refused = await (await SendAsync("/v1/kv/a")).ReadAsync();

        Assert.Equal((503, "close"), (refused.Status, refused.Header("Connection")));
        foreach (var path in new[] { "/healthz/live", "/healthz/ready", "/metrics", "/v1/status" })
        {
            Assert.Equal(200, (await (await SendAsync(path)).ReadAsync()).Status);
        }
    }

    [Theory]
    [InlineData("""{"op":"renew","lock":"l","holder":"h","expiresAfterMs":5000}""", 200)]
    [InlineData("""{"op":"acquire","lock":"l","holder":"h","expiresAfterMs":5000}""", 503)]
    [InlineData("""{"op":"get","lock":"l"}""", 503)]
    public async Task A_lock_is_renewed_but_not_acquired_or_read_while_every_connection_waits(string body, int status)
    {
        await TakeAllConnectionsAsync();

        // These are more than the places for urgent requests, so each must have given its place back.
        for (var sent = 0; sent < ConnectionTable.SpareMax / 2; sent++)
        {
            var answer = await Connect().AskAsync("POST /v1/lock HTTP/1.1\r\nHost: localhost\r\n"
                + $"Content-Type: application/json\r\nContent-Length: {body.Length}\r\n\r\n{body}");
            Assert.Equal(status, answer.Status);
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

    [Fact]
    public async Task A_refused_client_that_sends_its_whole_body_first_still_reads_the_refusal()
    {
        const int bytes = 16 << 20;
        await TakeAllConnectionsAsync();
        var client = Connect();

        var refused = await client.AskAsync(
            $"PUT /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: {bytes}\r\n\r\n{new string('x', bytes)}");

        Assert.Equal(503, refused.Status);
        await Assert.ThrowsAsync<EndOfStreamException>(() => client.ReadAsync());
    }

    /// <summary>HTTP clients retry after an orderly close. After a reset they report an error.</summary>
    [Fact]
    public async Task An_idle_connection_that_loses_its_place_is_closed_without_a_reset()
    {
        var idle = await SendAsync("/healthz/live");
        await idle.ReadAsync();
        for (var sent = 1; sent < Limit; sent++)
        {
            await SendAsync("/v1/kv/a");
            await UntilAsync(() => Task.FromResult(_door.Requests.Length == sent));
        }

        await UntilAsync(async () => (await (await SendAsync("/healthz/live")).ReadAsync()).Header("Connection") is null);

        await Assert.ThrowsAsync<EndOfStreamException>(() => idle.ReadAsync());
    }

    [Fact]
    public async Task A_lock_holder_keeps_its_connection_although_it_has_been_idle_the_longest()
    {
        const string body = """{"op":"renew","lock":"l","holder":"h","expiresAfterMs":5000}""";
        var renewal = "POST /v1/lock HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
            + $"Content-Length: {body.Length}\r\n\r\n{body}";
        var holder = Connect();
        Assert.Equal(200, (await holder.AskAsync(renewal)).Status);
        for (var idle = 1; idle < Limit; idle++)
        {
            await (await SendAsync("/healthz/live")).ReadAsync();
        }

        await UntilAsync(async () => (await (await SendAsync("/healthz/live")).ReadAsync()).Header("Connection") is null);

        Assert.Equal(200, (await holder.AskAsync(renewal)).Status);
    }

    private async Task TakeAllConnectionsAsync()
    {
        for (var sent = 1; sent <= Limit + (ConnectionTable.SpareMax / 2); sent++)
        {
            await SendAsync("/v1/kv/a");
            await UntilAsync(() => Task.FromResult(_door.Requests.Length == sent));
        }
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
