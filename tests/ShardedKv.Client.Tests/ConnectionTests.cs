using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using ShardedKv.Actors.Status;
using ShardedKv.Client.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Routes;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Client.Tests;

/// <summary>Where the client sends requests, with what, and for how long.</summary>
public class ConnectionTests
{
    private static readonly Get Read = new(Key.FromText("k"));
    private static readonly Dictionary<string, string> Secret = new() { ["X-Key"] = "secret" };

    [Theory, InlineData("/store"), InlineData("/store/")]
    public async Task Requests_keep_the_prefix_and_have_the_headers(string prefix)
    {
        await using var server = await AnyServer.StartAsync(AnyServer.ValueAsync);
        using var client = new KvClient(new KvClientOptions([new Uri(server.Address, prefix)]) { Headers = Secret });

        Assert.IsType<Found>((await client.AskAsync(Read)).Reply);
        Assert.Equal([("/store/v1/kv", "secret")], server.Requests);
    }

    [Theory, InlineData(2, true), InlineData(3, false)]
    public async Task A_client_that_does_not_wait_for_its_first_connection_still_tries_a_slow_one_three_times(
        int timeouts, bool isAnswered)
    {
        using var handler = new SlowToConnectHandler(timeouts);
        using var cluster = new ClusterHttp(
            new KvClientOptions([new Uri("https://127.0.0.1:1")]) { Handler = handler, WaitsForFirstConnection = false });

        var answer = await cluster.SendAsync(NodeRequest.To(AuthRoutes.Show), TimeSpan.FromMinutes(1), default);

        Assert.Equal(isAnswered, answer is NodeAnswer.Answered);
        Assert.Equal(3, handler.Attempts);
    }

    [Fact]
    public async Task A_single_address_leads_to_the_nodes_that_it_announces_with_their_prefix()
    {
        await using var announced = await AnyServer.StartAsync(AnyServer.ValueAsync);
        await using var given = await ControllerInProcess.StartAsync();
        given.Status = _ =>
            ClusterStatus.Unknown with { Nodes = [new NodeRow("n2", $"{announced.Address}kv", null, true, false)] };
        using var client = new KvClient(new KvClientOptions([given.Address]) { Headers = Secret });

        Assert.IsType<Found>((await client.AskAsync(Read)).Reply);
        Assert.Equal([("/kv/v1/kv", "secret")], announced.Requests);
    }

    [Fact]
    public void Https_addresses_never_lead_to_plain_http()
    {
        using var secure = new ClusterHttp(new KvClientOptions([new Uri("https://127.0.0.1:1")]));

        Assert.False(secure.Nodes.MayAsk(new Uri("http://127.0.0.1:2")));
        Assert.True(secure.Nodes.MayAsk(new Uri("https://127.0.0.1:2")));
    }

    [Fact]
    public async Task A_handler_of_the_callers_is_used_follows_no_redirect_and_stays_the_callers()
    {
        await using var stranger = await AnyServer.StartAsync(AnyServer.ValueAsync);
        await using var server = await AnyServer.StartAsync(context =>
        {
            context.Response.Redirect($"{stranger.Address}v1/kv", permanent: false, preserveMethod: true);
            return Task.CompletedTask;
        });
        using var handler = new KeyHandler { InnerHandler = new HttpClientHandler { UseProxy = false } };

        for (var clients = 0; clients < 2; clients++)
        {
            using var client = new KvClient(new KvClientOptions([server.Address]) { Handler = handler });
            Assert.IsType<Unavailable>((await client.AskAsync(Read)).Reply);
        }

        Assert.Equal([("/v1/kv", "renewed"), ("/v1/kv", "renewed")], server.Requests);
        Assert.Empty(stranger.Requests);
    }

    [Theory]
    [InlineData("X Key", "secret"), InlineData("X-Key", "secret\r\nOther: 1"), InlineData("idempotency-key", "secret")]
    [InlineData("Content-Length", "secret")]
    public void A_header_that_cannot_be_sent_is_refused_without_its_value(string name, string value)
    {
        var headers = new Dictionary<string, string> { [name] = value };
        var options = new KvClientOptions([new Uri("http://127.0.0.1:1")]) { Headers = headers };

        var refused = Assert.Throws<ArgumentException>(() => new KvClient(options));

        Assert.DoesNotContain("secret", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_single_address_is_asked_again_after_a_503()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Ask = before => before < 2 ? new Unavailable("no leader") : new Done(new Revision(1));
        using var client = new KvClient(new KvClientOptions([node.Address]));

        Assert.IsType<Done>((await client.AskAsync(new Delete(Read.Key))).Reply);
        Assert.Equal(3, node.Requests.Length);
    }

    [Fact]
    public async Task A_single_address_is_asked_again_after_a_refused_connection()
    {
        var address = FreePorts.Closed();
        using var client = new KvClient(new KvClientOptions([address]));
        var asking = client.AskAsync(Read);
        await Task.Delay(TimeSpan.FromMilliseconds(300));
        await using var server = await AnyServer.StartAsync(AnyServer.ValueAsync, address.Port);

        Assert.IsType<Found>((await asking).Reply);
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task The_given_addresses_are_asked_again_when_all_learned_ones_are_gone(int given)
    {
        AnyServer[] learned = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(_ => AnyServer.StartAsync(AnyServer.ValueAsync)));
        NodeRow[] rows = [.. learned.Select(node => new NodeRow("n", $"{node.Address}", null, true, false))];
        await using var first = await ControllerInProcess.StartAsync();
        await using var second = await ControllerInProcess.StartAsync();
        first.Status = second.Status = _ => ClusterStatus.Unknown with { Nodes = [.. rows] };
        using var cluster = new ClusterHttp(new KvClientOptions([.. new[] { first.Address, second.Address }[..given]]));
        await cluster.Nodes.LearnAsync(TimeSpan.FromSeconds(30), CancellationToken.None);
        cluster.Nodes.Prefer(cluster.Nodes.All[given]);
        await Task.WhenAll(learned.Select(node => node.DisposeAsync().AsTask()));

        var answer = await cluster.SendAsync(
            new NodeRequest(HttpMethod.Get, "/healthz/ready"), TimeSpan.FromSeconds(30), CancellationToken.None);

        Assert.Equal(200, Assert.IsType<NodeAnswer.Answered>(answer).Status);
        Assert.Equal(cluster.Nodes.Given[0], cluster.Nodes.First);
    }

    /// <summary>Pods that are gone drop packets, and one attempt there can take all of a request's time.</summary>
    [Fact]
    public async Task A_learned_address_that_used_up_a_requests_time_is_not_asked_first_again()
    {
        using var cluster = new ClusterHttp(new KvClientOptions([new Uri("http://127.0.0.1:1")]));
        cluster.Nodes.Prefer(new Uri("http://127.0.0.1:2"));
        List<int> asked = [];
        Task<Verdict<int>> AskAsync(Attempt attempt)
        {
            asked.Add(attempt.Node.Port);
            return Task.FromResult<Verdict<int>>(new Verdict<int>.Elsewhere("no answer"));
        }

        await cluster.AskAsync(TimeSpan.Zero, AskAsync, CancellationToken.None);
        await cluster.AskAsync(TimeSpan.Zero, AskAsync, CancellationToken.None);

        Assert.Equal([2, 1], asked);
    }

    /// <summary>
    /// After two seconds the client stops waiting, to ask whether the node lives. Many answers aim at that moment.
    /// </summary>
    [Fact]
    public async Task An_answer_after_exactly_two_seconds_is_taken()
    {
        using var handler = new TwoSecondsHandler();
        using var client = new KvClient(new KvClientOptions([new Uri("http://127.0.0.1:1")]) { Handler = handler });

        var answers = await Task.WhenAll(Enumerable.Range(0, 2_000).Select(_ => client.AskAsync(Read)));

        Assert.All(answers, answer => Assert.IsType<Found>(answer.Reply));
    }

    private sealed class KeyHandler : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.Headers.Add("X-Key", "renewed");
            return base.SendAsync(request, cancellationToken);
        }
    }

    /// <summary>Fails its first attempts as .NET's handler does when a connection takes too long.</summary>
    private sealed class SlowToConnectHandler(int timeouts) : HttpMessageHandler
    {
        public int Attempts { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri!.AbsolutePath == AuthRoutes.Show.Path && ++Attempts <= timeouts)
            {
                throw new TaskCanceledException("No connection was made in time.", new TimeoutException());
            }

            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK) { Content = JsonContent.Create(new { }) });
        }
    }

    private sealed class TwoSecondsHandler : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri!.AbsolutePath == "/v1/kv")
            {
                await Task.Delay(TimeSpan.FromSeconds(2), cancellationToken).ConfigureAwait(false);
            }

            return new HttpResponseMessage(HttpStatusCode.OK) { Headers = { { "ETag", "\"7\"" } } };
        }
    }
}
