using System.Collections.Concurrent;
using System.Net;
using System.Text;
using ShardedKv.Client.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Tests;

/// <summary>The first of two nodes is alive, but holds the requests that it gets.</summary>
public sealed class IsolatedNodeTests
{
    private static readonly Key Key = Key.FromText("k");

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_request_goes_on_to_a_ready_node_and_a_write_keeps_its_idempotency_key(bool isWrite)
    {
        using var nodes = new Nodes(ready: ["second"]);
        using var client = nodes.Client();

        var answer = await client.AskAsync(isWrite ? new Put(Key, default) : new Get(Key));

        Assert.IsType(isWrite ? typeof(Done) : typeof(Found), answer.Reply);
        var key = nodes.Asked.First().Key;
        Assert.Equal([("first", key), ("second", key)], nodes.Asked);
        Assert.Equal(isWrite, key is not null);
    }

    [Fact]
    public async Task A_write_leaves_a_read_only_node_that_is_ready_but_cut_off()
    {
        using var nodes = new Nodes(ready: ["first", "second"]) { CutOff = "first" };
        using var client = nodes.Client();

        Assert.IsType<Done>((await client.AskAsync(new Put(Key, default))).Reply);

        Assert.Equal(["first", "second"], nodes.Asked.Select(asked => asked.Node));
    }

    [Theory]
    [InlineData("ready\n", true)]
    [InlineData("ready\nwarning: no leader\n", true)]
    [InlineData("ready\n<html>", false)]
    public void A_ready_answer_with_a_warning_comes_from_the_store(string body, bool isFromStore)
    {
        var answer = new NodeAnswer.Answered(200, Encoding.UTF8.GetBytes(body));

        var judged = ForeignAnswers.Evaluate(new Uri("http://first"), NodeRoutes.Ready.Path, answer);

        Assert.Equal(isFromStore, judged is NodeAnswer.Answered);
    }

    [Fact]
    public async Task A_request_stays_at_a_node_that_is_ready_and_also_if_no_node_is()
    {
        await Task.WhenAll(StaysAsync("first", "second"), StaysAsync());

        static async Task StaysAsync(params string[] ready)
        {
            using var nodes = new Nodes(ready);
            using var client = nodes.Client();

            Assert.IsType<Done>((await client.AskAsync(new Put(Key, default))).Reply);
            Assert.Equal("first", Assert.Single(nodes.Asked).Node);
        }
    }

    /// <summary>The first node answers after all when it is checked a second time.</summary>
    private sealed class Nodes(string[] ready) : HttpMessageHandler
    {
        private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _checks;

        public ConcurrentQueue<(string Node, string? Key)> Asked { get; } = new();

        public string? CutOff { get; init; }

        public KvClient Client() => new(
            new KvClientOptions([new Uri("http://first"), new Uri("http://second")])
            {
                Handler = this,
                Timeout = TimeSpan.FromSeconds(60),
            });

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var node = request.RequestUri!.Host;
            switch (request.RequestUri.AbsolutePath)
            {
                case "/healthz/live":
                    // A second check shows that the client has decided to stay after the first.
                    if (Interlocked.Increment(ref _checks) > 1)
                    {
                        _released.TrySetResult();
                    }

                    return new HttpResponseMessage(HttpStatusCode.OK);
                case "/healthz/ready":
                    return new HttpResponseMessage(
                        ready.Contains(node) ? HttpStatusCode.OK : HttpStatusCode.ServiceUnavailable)
                    {
                        Content = new StringContent(node == CutOff ? "ready\nwarning: no leader\n" : "ready\n"),
                    };
                case "/v1/kv":
                    request.Headers.TryGetValues(StoreHeaders.IdempotencyKey, out var keys);
                    Asked.Enqueue((node, keys?.Single()));
                    await (node == "first" ? _released.Task.WaitAsync(cancellationToken) : Task.CompletedTask);
                    return new HttpResponseMessage(HttpStatusCode.OK)
                    {
                        Headers = { ETag = new("\"7\"") },
                        Content = new ByteArrayContent([])
                        {
                            Headers = { ContentType = new("application/octet-stream") },
                        },
                    };
                default:
                    return new HttpResponseMessage(HttpStatusCode.NotFound);
            }
        }
    }
}
