using System.Net;
using System.Text;
using System.Text.Json;
using ShardedKv.Client.Http;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Tests;

/// <summary>A client that lives while the cluster's nodes are replaced. Each letter is a host.</summary>
public sealed class RolloutTests : IDisposable
{
    private static readonly NodeRequest Read = new(HttpMethod.Get, "/v1/kv/k");

    private readonly ManualTime _time = new();
    private readonly Hosts _hosts = new() { Running = "abc", Listed = "abc" };

    /// <summary>Host a serves the client to the end, so no request fails until all given hosts are gone.</summary>
    [Theory]
    [InlineData("abc", false), InlineData("abc", true), InlineData("a", false), InlineData("a", true)]
    public async Task A_client_in_use_follows_rollouts_that_replace_all_its_nodes(string given, bool isWatch)
    {
        using var client = Connect(given);
        var request = Read with { IsPolled = isWatch };

        foreach (var nodes in "abc abc abd ade def deg dgh ghi".Split(' '))
        {
            _hosts.Running = _hosts.Listed = nodes;
            _time.Add(NodeUpdates.Interval);
            await AskAsync(client, request);
        }

        Assert.Equal("g", await AskAsync(client, request));
        Assert.Equal("ghi" + given, string.Concat(client.Nodes.All.Select(node => node.Host)));
    }

    /// <summary>Pods that are gone drop packets, so each attempt there takes seconds.</summary>
    [Fact]
    public async Task Given_nodes_that_have_left_are_asked_last()
    {
        using var client = await UsedAsync("abc");
        (_hosts.Running, _hosts.Listed) = ("af", "def");
        _time.Add(NodeUpdates.Interval);
        await AskAsync(client);

        _hosts.Running = "f";
        var toLast = await AskAsync(client);
        _hosts.Running = "e";
        var toAnother = await AskAsync(client);
        _hosts.Running = "b";
        var toReturned = await AskAsync(client);

        Assert.Equal(["adef", "fde", "edfab"], [toLast, toAnother, toReturned]);
    }

    [Fact]
    public async Task A_request_that_spent_its_time_on_a_vanished_node_spares_the_next_request_that_node()
    {
        using var client = await UsedAsync("a");

        await client.AskAsync(
            TimeSpan.Zero, _ => Task.FromResult<Verdict<int>>(new Verdict<int>.Elsewhere("no answer")), default);

        Assert.Equal("b", await AskAsync(client));
    }

    [Theory, InlineData("x"), InlineData("xy")]
    public async Task Load_balancers_are_not_bypassed_and_are_seldom_asked_for_the_nodes(string given)
    {
        _hosts.Running += given;
        using var client = await UsedAsync(given);
        _time.Add(NodeUpdates.Interval);
        await AskAsync(client);
        _hosts.Running = "abc";

        var answer = await client.SendAsync(Read with { IsPolled = true }, Timeout, default);

        Assert.IsType<NodeAnswer.Unreachable>(answer);
        Assert.Equal(given, _hosts.TakeAsked());
        Assert.Equal(1, _hosts.Lists);
    }

    [Fact]
    public async Task Only_a_client_in_use_asks_for_the_nodes_and_once_in_each_interval()
    {
        using var client = Connect("abc");
        List<int> lists = [];

        foreach (var seconds in new[] { 3_600, 0, 4, 1, 0, 4, 3_600 })
        {
            _time.Add(TimeSpan.FromSeconds(seconds));
            await AskAsync(client);
            lists.Add(_hosts.Lists);
        }

        Assert.Equal([0, 0, 0, 1, 1, 1, 2], lists);
    }

    public void Dispose() => _hosts.Dispose();

    private static TimeSpan Timeout => TimeSpan.FromMinutes(2);

    private ClusterHttp Connect(string given) =>
        new(new KvClientOptions([.. given.Select(host => new Uri($"http://{host}"))]) { Handler = _hosts }, _time);

    /// <returns>A client that has asked for the nodes once.</returns>
    private async Task<ClusterHttp> UsedAsync(string given)
    {
        var client = Connect(given);
        await AskAsync(client);
        _time.Add(NodeUpdates.Interval);
        await AskAsync(client);
        return client;
    }

    /// <returns>The hosts that the request was sent to, in order.</returns>
    private async Task<string> AskAsync(ClusterHttp client, NodeRequest? request = null)
    {
        Assert.IsType<NodeAnswer.Answered>(await client.SendAsync(request ?? Read, Timeout, default));
        await client.Updates.Last;
        return _hosts.TakeAsked();
    }

    /// <summary>Stands in for the network.</summary>
    private sealed class Hosts : HttpMessageHandler
    {
        private readonly StringBuilder _asked = new();

        public required string Running { get; set; }

        /// <summary>The hosts that the cluster announces as its nodes.</summary>
        public required string Listed { get; set; }

        /// <summary>How often the list of nodes was given out.</summary>
        public int Lists { get; private set; }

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
            _asked.Append(path == Read.Target ? host : "");
            if (!Running.Contains(host, StringComparison.Ordinal))
            {
                throw new HttpRequestException(HttpRequestError.ConnectionError, "Connection refused");
            }

            var response = new HttpResponseMessage(HttpStatusCode.OK) { Headers = { { "ETag", "\"7\"" } } };
            if (path == ClusterRoutes.Addresses.Path)
            {
                Lists++;
                var list = JsonSerializer.Serialize(new { addresses = Listed.Select(node => $"{node}:80") });
                response.Content = new StringContent(list, Encoding.UTF8, "application/json");
            }

            return Task.FromResult(response);
        }
    }
}
