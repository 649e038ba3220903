using System.Collections.Concurrent;
using System.Net;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Calls;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Client.Tests;

/// <summary>A busy client batches its calls, and sends them to their keys' leaders.</summary>
public sealed class ShortcutTests : IAsyncLifetime
{
    private const string Calls = "/v1/calls";
    private const long Middle = RoutingRange.EndMax / 2;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly Key[] Keys = [.. Enumerable.Range(0, 200).Select(number => Key.FromText($"key {number}"))];

    private readonly Network _network = new();
    private StoreInProcess _node = null!;
    private KvClient _client = null!;

    public async Task InitializeAsync()
    {
        _node = await StoreInProcess.StartAsync(4);
        _node.Leads = [new RoutingRange(0, Middle)];
        _client = new KvClient(new KvClientOptions([_node.Address]) { Handler = _network, BatchesCalls = true });
        await UntilAsync(_client, () => _network.Paths.Contains(Calls));
        _network.Paths.Clear();
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        _network.Dispose();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task Batched_calls_get_the_answers_that_they_would_get_alone()
    {
        using var alone = new KvClient(new KvClientOptions([_node.Address]) { BatchesCalls = false });
        var lengths = new[] { 0, 1, 300, BatchedCall.ItemBytesMax };
        await AllAsync((key, at) => at % 5 == 4
            ? new Delete(key)
            : new Put(key, new byte[lengths[at % 5]]) { ExpiresAfter = at % 2 == 0 ? TimeSpan.FromHours(1) : null });
        _network.Paths.Clear();

        var answers = await AllAsync((key, _) => new Get(key));

        Assert.Contains(Calls, _network.Paths);
        Assert.All(answers.Index(), got => Assert.Equal(
            got.Index % 5 == 4 ? null : (lengths[got.Index % 5], got.Index % 2 == 0),
            got.Item.Reply is Found found ? (found.Value.Length, found.ExpiresIn is not null) : default((int, bool)?)));
        foreach (var (key, answer) in Keys.Zip(answers))
        {
            var expected = await alone.AskAsync(new Get(key));
            Assert.Equal(expected.Reply, answer.Reply);
            Assert.Equal(
                (expected.SessionToken, expected.Problem?.ToString()), (answer.SessionToken, answer.Problem?.ToString()));
        }
    }

    [Fact]
    public async Task Large_values_and_refusals_are_left_to_requests_of_their_own()
    {
        var large = new Found(new byte[BatchedCall.ItemBytesMax + 1], new Revision(3));
        _node.Instead = request => request.Key == Keys[150] ? large
            : request.Key == Keys[151] ? new Rejected(RejectReason.Forbidden, "not yours")
            : null;

        var answers = await AllAsync((key, _) => new Get(key));

        Assert.Equal(large, answers[150].Reply);
        Assert.Equal(RejectReason.Forbidden, Assert.IsType<Rejected>(answers[151].Reply).Reason);
        Assert.Equal(Keys.Length - 2, answers.Count(answer => answer.Reply is NotFound));
    }

    [Fact]
    public async Task A_call_that_waits_holds_up_no_other_and_can_be_cancelled()
    {
        var stuck = new Stuck(Keys[100]);
        _node.Region = stuck;
        using var cancel = new CancellationTokenSource();

        Task<KvAnswer>[] asked = [.. Keys.Select(key => _client.AskAsync(new Put(key, default), null, cancel.Token))];
        await Task.WhenAll(asked.Where((_, at) => at != 100)).WaitAsync(Patience);
        await cancel.CancelAsync();

        Assert.NotEmpty((await Assert.ThrowsAsync<WriteCanceledException>(() => asked[100])).IdempotencyKey);
        stuck.Reply.SetResult(new Unavailable("the test is over"));
    }

    [Fact]
    public async Task Writes_whose_response_is_lost_are_applied_once()
    {
        _network.LosesResponses = true;

        var answers = await AllAsync((key, _) => new Put(key, default));

        Assert.Contains(Calls, _network.Paths);
        var revisions = answers.Select(answer => Assert.IsType<Done>(answer.Reply).Revision.Value).ToList();
        Assert.Equal(revisions.Select(revision => $"@v{revision}"), Keys.Select(key => _node.Text($"{key}")));

        // Each of the four shards numbers its writes without a gap.
        Assert.Equal(Keys.Length, revisions.Zip(Keys).GroupBy(put => RoutingKey.Of(put.Second.Span).Value >> 30)
            .Sum(shard => shard.Max(put => put.First)));
    }

    [Theory, InlineData(HttpStatusCode.NotFound), InlineData(HttpStatusCode.Forbidden)]
    public async Task Calls_go_alone_after_a_proxy_has_refused_a_batch(HttpStatusCode status)
    {
        _network.Refusal = status;
        Assert.All(await AllAsync((key, _) => new Put(key, default)), answer => Assert.IsType<Done>(answer.Reply));
        Assert.Contains(Calls, _network.Paths);
        _network.Paths.Clear();

        await AllAsync((key, _) => new Get(key));

        Assert.DoesNotContain(Calls, _network.Paths);
    }

    [Fact]
    public async Task A_client_with_a_handler_does_not_batch_unless_it_is_told_to()
    {
        using var client = new KvClient(new KvClientOptions([_node.Address]) { Handler = _network });

        for (var round = 0; round < 3; round++)
        {
            await Task.WhenAll(Keys.Select(key => client.AskAsync(new Get(key))));
        }

        // On a slow machine the client also asks for the list of nodes, and whether the node is alive.
        Assert.Equal(["/v1/kv"], _network.Paths.Except(["/v1/addresses", "/healthz/live", "/healthz/ready"]));
    }

    [Fact]
    public async Task Each_key_goes_to_its_leader_until_that_node_is_gone()
    {
        var second = await StoreInProcess.StartAsync(4);
        second.Leads = [new RoutingRange(Middle, RoutingRange.EndMax)];
        var asked = new ConcurrentDictionary<Key, bool>();
        (_node.Instead, second.Instead) = (request => Note(request, false), request => Note(request, true));
        using var client = new KvClient(new KvClientOptions([_node.Address, second.Address]));

        await UntilAsync(client, () => Keys.All(key => asked[key] == RoutingKey.Of(key.Span).Value >= Middle));
        await second.DisposeAsync();

        var answers = await Task.WhenAll(Keys.Select(key => client.AskAsync(new Put(key, default))));
        Assert.All(answers, answer => Assert.IsType<Done>(answer.Reply));

        KvReply? Note(KvRequest request, bool isAtSecond)
        {
            asked[request.Key] = isAtSecond;
            return null;
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_leader_that_falls_silent_is_left_sooner_than_a_node_that_was_not_chosen_as_one(bool batches)
    {
        await using var second = await StoreInProcess.StartAsync(4);
        second.Leads = [new RoutingRange(Middle, RoutingRange.EndMax)];
        var isAskedAtSecond = false;
        second.Instead = _ =>
        {
            isAskedAtSecond = true;
            return null;
        };
        var options = new KvClientOptions([_node.Address, second.Address]) { Handler = _network, BatchesCalls = batches };
        using var client = new KvClient(options);
        using var usual = new KvClient(new KvClientOptions([second.Address, _node.Address]) { Handler = _network });
        await UntilAsync(client, () => isAskedAtSecond);

        _network.Silent = second.Address;
        var waiting = usual.AskAsync(new Get(Keys[0]));
        var answers = await Task.WhenAll(Keys.Take(40).Select(key => client.AskAsync(new Put(key, default))));

        Assert.All(answers, answer => Assert.IsType<Done>(answer.Reply));
        await waiting;
        Assert.NotEqual(HttpMethod.Get, _network.GivenUp.First());
    }

    /// <summary>Reads all keys at once, again and again.</summary>
    private static async Task UntilAsync(KvClient client, Func<bool> isDone)
    {
        using var patience = new CancellationTokenSource(Patience);
        do
        {
            await Task.WhenAll(Keys.Select(key => client.AskAsync(new Get(key), null, patience.Token)));
        }
        while (!isDone());
    }

    private Task<KvAnswer[]> AllAsync(Func<Key, int, KvRequest> request)
    {
        // Calls that ended at once would never be in progress together.
        var start = _network.Start = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var all = Task.WhenAll([.. Keys.Select((key, at) => _client.AskAsync(request(key, at)))]);
        start.SetResult();
        return all;
    }

    /// <summary>Stands between the client and the node.</summary>
    private sealed class Network() : DelegatingHandler(new SocketsHttpHandler())
    {
        public ConcurrentQueue<string> Paths { get; } = new();

        public TaskCompletionSource? Start { get; set; }

        public HttpStatusCode? Refusal { get; set; }

        /// <summary>A node that takes requests and never answers.</summary>
        public Uri? Silent { get; set; }

        /// <summary>The calls for keys that clients have stopped waiting for.</summary>
        public ConcurrentQueue<HttpMethod> GivenUp { get; } = new();

        /// <summary>The next batch is carried out, but its connection breaks.</summary>
        public bool LosesResponses { get; set; }

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var isBatch = request.RequestUri!.AbsolutePath == Calls;
            Paths.Enqueue(request.RequestUri.AbsolutePath);
            await (Start?.Task ?? Task.CompletedTask);
            if (request.RequestUri.Port == Silent?.Port)
            {
                await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (isBatch || request.RequestUri.AbsolutePath == "/v1/kv")
                {
                    GivenUp.Enqueue(request.Method);
                }

                cancellationToken.ThrowIfCancellationRequested();
            }

            if (isBatch && Refusal is { } status)
            {
                return new HttpResponseMessage(status) { Content = new StringContent("<html>no</html>") };
            }

            var response = await base.SendAsync(request, cancellationToken);
            if (isBatch && LosesResponses)
            {
                LosesResponses = false;
                await response.Content.LoadIntoBufferAsync(cancellationToken);
                throw new HttpRequestException("The connection was reset.");
            }

            return response;
        }
    }

    /// <summary>A store in which the writes of one key wait.</summary>
    private sealed class Stuck(Key key) : IKvStore
    {
        public TaskCompletionSource<KvReply> Reply { get; } = new();

        public Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) =>
            request.Key == key ? Reply.Task : Task.FromResult<KvReply>(new Done(new Revision(1)));
    }
}
