using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;
using System.Net;
using ShardedKv.Actors.Memory;
using ShardedKv.Actors.Metrics;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Admission;
using ShardedKv.Node.Admission;
using ShardedKv.Node.Framing;
using ShardedKv.Node.Http;
using ShardedKv.Node.Tests.Fakes;

namespace ShardedKv.Node.Tests.Admission;

/// <summary>The limits of a node with a small budget and two connections, when requests share one.</summary>
public sealed class Http2LimitTests : IAsyncLifetime
{
    private const string Live = "/healthz/live";
    private const int Connection = ClientLimits.ConnectionBytes + ClientLimits.TlsBytes;

    private readonly NodeMemory _memory = new(new MemoryPlan(8 << 20));
    private readonly System.Diagnostics.Metrics.Meter _meter = NodeMeter.Create("http2");
    private readonly TaskCompletionSource<KvReply> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HttpsNode _node = null!;
    private int _asked;

    private long Held => Enum.GetValues<MemoryUse>().Sum(_memory.Clients.Held);

    public async Task InitializeAsync()
    {
        var settings = new HttpSettings(new(IPAddress.Loopback, 0), TimeSpan.FromSeconds(60), ConnectionsMax: 2)
        {
            Budget = new NodeBudget(_memory, _meter, new RequestInstruments(_meter)),
        };
        _node = await new HttpsNode { Settings = settings }.StartAsync();
        _node.Door.Instead = (request, _, cancellation) =>
        {
            Interlocked.Increment(ref _asked);
            return request is Watch { From: null }
                ? Task.FromResult<KvReply>(new Watched([], SessionToken.Empty))
                : _answer.Task.WaitAsync(cancellation);
        };
    }

    public async Task DisposeAsync()
    {
        _answer.TrySetResult(new NotFound());
        await _node.DisposeAsync();
        _meter.Dispose();
    }

    [Fact]
    public async Task A_lock_with_a_long_name_is_renewed_although_no_memory_is_left()
    {
        var http = _node.Client();
        Assert.Equal("live\n", await http.GetStringAsync(Live));
        _answer.SetResult(new LockHeld(new LockToken(Core.Keys.Key.FromText("l"), 1), TimeSpan.FromSeconds(5)));
        Array.ForEach(Enum.GetValues<MemoryUse>(), use => _memory.Clients.Take(use, _memory.Clients.BytesMax));
        using var renewal = new StringContent(
            $$"""{"op":"renew","lock":"{{new string('l', 4_000)}}","holder":"h","expiresAfterMs":5000}""",
            new System.Net.Http.Headers.MediaTypeHeaderValue("application/json"));

        using var answer = await http.PostAsync("/v1/lock", renewal);

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    [Fact]
    public async Task The_store_learns_when_half_of_the_connections_are_taken()
    {
        Assert.False(_memory.Clients.IsCrowded);

        await _node.Client().GetStringAsync(Live);

        Assert.True(_memory.Clients.IsCrowded);
    }

    [Fact]
    public async Task Streams_are_charged_refused_beyond_their_share_and_released()
    {
        var http = _node.Client();
        var fitting = 1 + (int)(_memory.Clients.BytesMax / 10 * 3 / ClientLimits.ConnectionBytes);
        var waiting = Enumerable.Range(0, fitting).Select(_ => http.GetAsync("/v1/kv/a")).ToArray();
        await UntilAsync(() => _asked == fitting);
        Assert.Equal(Connection + ((fitting - 1) * ClientLimits.ConnectionBytes), Held);

        using var large = new ByteArrayContent(new byte[500_000]);
        using var refused = await http.PutAsync("/v1/kv/a", large);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.StatusCode);
        Assert.Equal("live\n", await http.GetStringAsync(Live));
        _answer.SetResult(new NotFound());
        Assert.All(await Task.WhenAll(waiting), answer => Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode));
        Assert.Equal(1, _node.Connections);
        await UntilAsync(() => Held == Connection);
        http.Dispose();
        await UntilAsync(() => Held == 0);
    }

    [Fact]
    public async Task A_connection_with_a_request_under_way_keeps_its_place_and_an_idle_one_loses_it()
    {
        var (working, idle, newcomer) = (_node.Client(), _node.Client(), _node.Client());
        var waiting = working.GetAsync("/v1/kv/a");
        await UntilAsync(() => _asked == 1);
        await working.GetStringAsync(Live);
        await idle.GetStringAsync(Live);

        // A watch is refused until its connection has taken a regular place.
        await UntilAsync(async () => (await WatchAsync(newcomer)).IsSuccessStatusCode);

        await UntilAsync(() => Held == 2 * Connection);
        Assert.False(waiting.IsCompleted);

        // A request can cross the end of its connection, as with any server. The one after that has a new connection.
        Assert.True(await Record.ExceptionAsync(() => idle.GetStringAsync(Live)) is null or HttpRequestException);
        Assert.Equal("live\n", await idle.GetStringAsync(Live));
    }

    [Fact]
    public async Task Watches_are_limited_on_one_connection_too_and_a_cancelled_one_frees_its_place()
    {
        var http = _node.Client();
        var first = await WatchAsync(http);

        using var second = await WatchAsync(http);
        first.Dispose();

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.ServiceUnavailable), (first.StatusCode, second.StatusCode));
        await UntilAsync(async () => (await WatchAsync(http)).IsSuccessStatusCode);
        Assert.Equal(1, _node.Connections);
    }

    [Fact]
    public async Task A_stalled_upload_is_reset_when_others_are_refused_and_its_connection_goes_on()
    {
        var http = _node.Client();
        using var watch = await WatchAsync(http);
        var body = new Pipe();
        await body.Writer.WriteAsync(new byte[40_000]);
        using var content = new StreamContent(body.Reader.AsStream());

        var stalled = http.PutAsync("/v1/kv/a", content);
        await UntilAsync(async () => !(await WatchAsync(http)).IsSuccessStatusCode && stalled.IsCompleted);

        Assert.NotNull(await Record.ExceptionAsync(() => stalled));
        await UntilAsync(() => Held == Connection);
        Assert.Equal(1, _node.Connections);
    }

    [Fact]
    public async Task A_leaving_node_ends_watches_answers_the_other_requests_and_closes_the_connection()
    {
        var http = _node.Client();
        var waiting = http.GetAsync("/v1/kv/a");
        await UntilAsync(() => _asked == 1);
        using var watch = await WatchAsync(http);

        _node.Listener.Leave();

        Assert.Contains("event: begun", await watch.Content.ReadAsStringAsync());
        _answer.SetResult(new NotFound());
        Assert.Equal(HttpStatusCode.NotFound, (await waiting).StatusCode);
        await UntilAsync(() => Held == 0);
        Assert.Equal("live\n", await http.GetStringAsync(Live));
    }

    [Fact]
    public async Task A_leaving_node_loses_no_answer_while_it_sends_clients_to_new_connections()
    {
        await using var node = await new HttpsNode().StartAsync();
        node.Listener.Leave();
        HttpClient[] clients = [node.Client(), node.Client(), node.Client(), node.Client()];

        // If the node closes these connections itself, about one answer in 150 is lost.
        await Task.WhenAll(clients.Concat(clients).Select(http => Task.Run(async () =>
        {
            for (var request = 0; request < 100; request++)
            {
                Assert.Equal("live\n", await http.GetStringAsync(Live));
            }
        })));

        Assert.InRange(node.Connections, 40, int.MaxValue);
    }

    [Theory, InlineData(1), InlineData(7), InlineData(5_000)]
    public void The_largest_header_block_is_found_however_the_bytes_arrive(int step)
    {
        byte[] input = [.. new byte[24], .. Frame(1, 300), .. Frame(9, 200), .. Frame(0, 900), .. Frame(1, 10)];
        var (framing, walked) = (new Http2Framing(), 0L);

        for (var end = step; end < input.Length + step; end += step)
        {
            walked = framing.Walk(new ReadOnlySequence<byte>(input, 0, Math.Min(end, input.Length)), walked);
        }

        Assert.Equal((500, input.Length), (framing.HeadBytes, walked));

        static byte[] Frame(byte type, int length) =>
            [0, (byte)(length / 256), (byte)(length % 256), type, .. new byte[5 + length]];
    }

    private static Task<HttpResponseMessage> WatchAsync(HttpClient http)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, "/v1/watch") { Version = HttpVersion.Version20 };
        request.Headers.Accept.ParseAdd("text/event-stream");
        return http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    private Task UntilAsync(Func<bool> isDone) => UntilAsync(() => Task.FromResult(isDone()));

    private async Task UntilAsync(Func<Task<bool>> isDone)
    {
        var time = Stopwatch.StartNew();
        while (!await isDone())
        {
            Assert.True(time.Elapsed.TotalSeconds < 25, $"Gave up with {Held} bytes held and {_asked} requests.");
            await Task.Delay(TimeSpan.FromMilliseconds(50));
        }
    }
}
