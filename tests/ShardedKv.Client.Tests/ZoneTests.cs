using System.Net;
using System.Text;
using ShardedKv.Client.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Tests;

/// <summary>Each letter is a host. The voters a and b are in the zone east, and the read-only r is in west.</summary>
public sealed class ZoneTests : IDisposable
{
    private static readonly Key K = Key.FromText("k");
    private static readonly Get Eventual = new(K) { Tier = ReadTier.Eventual };
    private static readonly Get Bounded = new(K) { Tier = ReadTier.Bounded(TimeSpan.FromSeconds(5)) };
    private static readonly Put Write = new(K, "v"u8.ToArray());

    private readonly ManualTime _time = new() { StopsTimers = true };
    private readonly Hosts _hosts = new();

    [Fact]
    public async Task Only_weak_reads_go_to_the_nodes_of_the_zone()
    {
        using var client = await ConnectAsync("a", "west");

        Assert.Equal("r r a a", await AskAsync(client, Eventual, Bounded, new Get(K), Write));
    }

    [Fact]
    public async Task The_first_read_goes_to_the_zone_although_the_nodes_before_it_are_silent()
    {
        _hosts.Silent = "ab";
        using var client = NewClient("abr", "west");

        Assert.Equal("r", await AskAsync(client, Eventual));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Read_only_nodes_are_learned_apart_from_the_nodes_to_ask(bool asksForStatus)
    {
        using var client = NewClient("a", zone: null);
        var known = new KnownNodes(client.Http, client.Nodes.Given, asksForStatus);

        await known.LearnAsync(TimeSpan.FromMinutes(1), default);

        Assert.Equal("r", Assert.Single(known.ReadOnly).Host);
        Assert.DoesNotContain(known.ReadOnly[0], known.All);
    }

    [Fact]
    public async Task The_nodes_of_a_zone_take_turns()
    {
        using var client = await ConnectAsync("a", "east");

        Assert.Equal("a b a", await AskAsync(client, Eventual, Eventual, Eventual));
    }

    [Fact]
    public async Task A_node_that_is_down_is_passed_over_for_a_while()
    {
        using var client = await ConnectAsync("a", "west");

        _hosts.Running = "ab";
        Assert.Equal("ra a", await AskAsync(client, Eventual, Eventual));

        _hosts.Running = "abr";
        _time.Add(ZoneNodes.PassOverTime);
        Assert.Equal("r", await AskAsync(client, Eventual));
    }

    [Fact]
    public async Task A_node_that_is_too_stale_still_gets_the_reads_that_ask_for_less()
    {
        using var client = await ConnectAsync("ab", "west");

        _hosts.IsStale = true;
        Assert.Equal("ra a r", await AskAsync(client, Bounded, Bounded, Eventual));
        Assert.Equal("r", await AskAsync(client, Eventual with { Tier = ReadTier.Session(SessionToken.Empty) }));
        Assert.Equal("ra", await AskAsync(client, Eventual with { Tier = ReadTier.Bounded(TimeSpan.FromHours(1)) }));

        _hosts.Running = "r";
        Assert.IsType<TooStale>(await ReplyAsync(client, Bounded));
    }

    [Fact]
    public void A_zone_that_no_node_can_have_is_refused() => Assert.Throws<ArgumentException>(
        () => new KvClient(new KvClientOptions([new Uri("http://127.0.0.1:1")]) { Zone = "west " }));

    [Theory, InlineData(null), InlineData("north")]
    public async Task A_client_of_no_such_zone_does_not_learn_of_the_read_only_node(string? zone)
    {
        using var client = await ConnectAsync("ab", zone);

        await client.Nodes.LearnAsync(TimeSpan.FromMinutes(1), default);

        Assert.Equal(["a", "b"], client.Nodes.All.Select(node => node.Host));
        Assert.Equal("a", await AskAsync(client, Eventual));
    }

    [Theory]
    [InlineData("ra", "abr", "ra", typeof(Done))]
    [InlineData("r", "abr", "r", typeof(ReadOnly))]
    [InlineData("ar", "r", "ar", typeof(Unavailable))]
    public async Task A_refused_write_goes_to_the_other_given_nodes(
        string given, string running, string asked, Type reply)
    {
        using var client = await ConnectAsync(given, zone: null);
        _hosts.Running = running;

        Assert.IsType(reply, await ReplyAsync(client, Write));
        Assert.Equal(asked, _hosts.TakeAsked());
    }

    public void Dispose() => _hosts.Dispose();

    private static async Task<KvReply> ReplyAsync(ClusterHttp client, KvRequest request) => KvExchange.Read(
        request,
        await client.SendAsync(KvExchange.Of(request) with { IsRepeatable = true }, TimeSpan.FromMinutes(2), default))
        .Reply;

    private ClusterHttp NewClient(string given, string? zone) => new(
        new KvClientOptions([.. given.Select(host => new Uri($"http://{host}"))]) { Handler = _hosts, Zone = zone },
        _time);

    private async Task<ClusterHttp> ConnectAsync(string given, string? zone)
    {
        var client = NewClient(given, zone);
        await AskAsync(client, Eventual);
        return client;
    }

    /// <returns>For each request, the hosts that it was sent to.</returns>
    private async Task<string> AskAsync(ClusterHttp client, params KvRequest[] requests)
    {
        List<string> asked = [];
        foreach (var request in requests)
        {
            Assert.True((await ReplyAsync(client, request)).IsResult);
            asked.Add(_hosts.TakeAsked());
        }

        return string.Join(' ', asked);
    }

    /// <summary>Stands in for the network.</summary>
    private sealed class Hosts : HttpMessageHandler
    {
        private const string Addresses = """
            {"addresses":["a:80","b:80"],"nodes":[{"address":"a:80","zone":"east"},{"address":"b:80","zone":"east"},
            {"address":"r:80","zone":"west","isReadOnly":true}]}
            """;

        private const string Status = """
            {"nodes":[{"name":"a","httpAddress":"a:80"},{"name":"r","httpAddress":"r:80","isReadOnly":true}],
            "configurationNumber":1,"groups":[],"shards":[]}
            """;

        private readonly StringBuilder _asked = new();

        public string Running { get; set; } = "abr";

        public string Silent { get; set; } = "";

        public bool IsStale { get; set; }

        public string TakeAsked()
        {
            var asked = _asked.ToString();
            _asked.Clear();
            return asked;
        }

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var (host, path) = (request.RequestUri!.Host, request.RequestUri.AbsolutePath);
            if (path == KeyRoutes.List.Path)
            {
                _asked.Append(host);
            }

            if (Silent.Contains(host, StringComparison.Ordinal))
            {
                return new TaskCompletionSource<HttpResponseMessage>().Task.WaitAsync(cancellationToken);
            }

            if (!Running.Contains(host, StringComparison.Ordinal))
            {
                throw new HttpRequestException(HttpRequestError.ConnectionError, "Connection refused");
            }

            var isBounded = request.RequestUri.Query.Contains("bounded", StringComparison.Ordinal);
            return Task.FromResult(host switch
            {
                _ when path == ClusterRoutes.Addresses.Path => Json(Addresses),
                _ when path == ClusterRoutes.Status.Path => Json(Status),
                "r" when request.Method != HttpMethod.Get => Refusal(new ReadOnly("no") { NodeRefusesWrites = true }),
                "r" when IsStale && isBounded => Refusal(new TooStale(null)),
                _ => new HttpResponseMessage(HttpStatusCode.OK) { Headers = { { "ETag", "\"7\"" } } },
            });
        }

        private static HttpResponseMessage Json(string text) =>
            new(HttpStatusCode.OK) { Content = new StringContent(text, Encoding.UTF8, "application/json") };

        private static HttpResponseMessage Refusal(KvReply reply)
        {
            var problem = ReplyProblems.Of(reply);
            var content = new StringContent(Encoding.UTF8.GetString(problem.Body.Span), null, Problem.MediaType);
            return new((HttpStatusCode)problem.Status) { Content = content };
        }
    }
}
