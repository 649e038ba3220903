using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using ShardedKv.Client.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;

namespace ShardedKv.Client.Tests;

/// <summary>The client against a server whose answers to logins and requests each test chooses.</summary>
public sealed class CredentialsTests : IAsyncLifetime
{
    private const string Secret = "open-sesame";

    private static readonly Get Read = new(Key.FromText("k"));
    private static readonly Put Write = new(Read.Key, "v"u8.ToArray());

    /// <summary>The Authorization header of each request that is neither a login nor discovery.</summary>
    private readonly ConcurrentQueue<string> _sent = new();

    private AnyServer _server = null!;
    private KvClient _client = null!;
    private int _logins;
    private Func<int, ProblemType?> _loginProblem = _ => null;
    private Func<int, ProblemType?> _requestProblem = _ => null;

    private KvClientOptions Options =>
        new([_server.Address]) { Credentials = KvCredentials.FromPassword("alice", Secret) };

    public async Task InitializeAsync()
    {
        _server = await AnyServer.StartAsync(AnswerAsync);
        _client = new KvClient(Options);
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Concurrent_calls_share_one_login()
    {
        await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => _client.AskAsync(Read)));

        Assert.Equal(Enumerable.Repeat("Bearer session-1", 30), _sent);
        Assert.Equal(1, _logins);
    }

    [Theory, InlineData(1, typeof(Done)), InlineData(9, typeof(Rejected))]
    public async Task A_rejected_session_is_replaced_once(int rejections, Type reply)
    {
        _requestProblem = number => number <= rejections ? ProblemTypes.Unauthenticated : null;

        Assert.IsType(reply, (await _client.AskAsync(Write)).Reply);
        Assert.Equal(["Bearer session-1", "Bearer session-2"], _sent);
    }

    [Theory, InlineData(401, "unauthenticated"), InlineData(404, "no-such-resource"), InlineData(501, "feature-level")]
    public async Task Nothing_is_sent_without_credentials_after_a_refused_login(int status, string name)
    {
        _loginProblem = _ => ProblemTypes.Find(status, name);

        var refused = await Assert.ThrowsAsync<KvRejectedException>(() => _client.PutAsync("k", "v"));

        Assert.Equal(RejectReason.Unauthenticated, refused.Reason);
        Assert.DoesNotContain(Secret, $"{refused} {Options}", StringComparison.Ordinal);
        Assert.Empty(_sent);
    }

    [Theory, InlineData(401, "unauthenticated"), InlineData(403, "forbidden")]
    public async Task A_denied_retry_leaves_the_outcome_unknown(int status, string name)
    {
        _requestProblem = number => number == 1 ? ProblemTypes.OutcomeUnknown : ProblemTypes.Find(status, name);

        var answer = await _client.AskAsync(Write);
        _sent.Clear();
        var upload = await _client.PutObjectAsync(Read.Key, new MemoryStream([1]));
        _sent.Clear();
        await Assert.ThrowsAsync<KvOutcomeUnknownException>(() => _client.PutAsync("k", "v"));

        Assert.IsType<OutcomeUnknown>(answer.Reply);
        Assert.NotNull(answer.IdempotencyKey);
        Assert.IsType<OutcomeUnknown>(upload);
    }

    [Fact]
    public async Task Rate_limits_of_the_login_and_of_the_request_are_waited_out()
    {
        _loginProblem = _requestProblem = number => number == 1 ? ProblemTypes.RateLimited : null;

        Assert.IsType<Done>((await _client.AskAsync(Write)).Reply);
        Assert.Equal((2, 2), (_logins, _sent.Count));
    }

    [Fact]
    public async Task Locks_watches_and_large_values_stop_at_the_first_refusal()
    {
        _requestProblem = _ => ProblemTypes.Forbidden;
        Func<Task>[] calls =
        [
            () => _client.LockAsync("lock"),
            () => _client.LeadAsync("election", "me", (_, _) => Task.CompletedTask),
            () => _client.WatchAsync("prefix/"),
            () => _client.PutAsync("large", new byte[3 << 20]),
        ];

        foreach (var call in calls)
        {
            Assert.Equal(RejectReason.Forbidden, (await Assert.ThrowsAsync<KvRejectedException>(call)).Reason);
        }

        Assert.Equal(calls.Length, _sent.Count);
    }

    [Fact]
    public async Task A_provider_is_asked_for_each_request_and_its_failure_is_reported_without_its_message()
    {
        var asked = 0;
        var credentials = KvCredentials.FromTokenProvider(
            _ => ++asked <= 2 ? new($"jwt-{asked}\n") : throw new InvalidOperationException(Secret));
        using var client = new KvClient(Options with { Credentials = credentials });
        await client.AskAsync(Read);
        await client.AskAsync(Read);

        var reply = await client.Store.AskAsync(Write, TimeSpan.FromMilliseconds(200));

        Assert.Equal(["Bearer jwt-1", "Bearer jwt-2"], _sent);
        Assert.DoesNotContain(Secret, Assert.IsType<Unavailable>(reply).Reason, StringComparison.Ordinal);
    }

    [Theory, InlineData(true, 0), InlineData(false, 1)]
    public async Task Nodes_are_discovered_without_repeating_a_forbidden_request(bool hasCredentials, int refusals)
    {
        _requestProblem = _ => ProblemTypes.Forbidden;
        using var cluster = new ClusterHttp(hasCredentials ? Options : Options with { Credentials = null });

        await cluster.Nodes.LearnAsync(Options.Timeout, CancellationToken.None);
        await cluster.Nodes.LearnAsync(Options.Timeout, CancellationToken.None);

        Assert.Equal([_server.Address, new Uri(_server.Address, "/second/")], cluster.Nodes.All);
        Assert.Equal(refusals, _sent.Count);
    }

    [Fact]
    public void Unusable_credentials_are_refused_without_being_quoted()
    {
        var header = new Dictionary<string, string> { ["authorization"] = Secret };

        var token = Assert.Throws<ArgumentException>(() => KvCredentials.FromToken($"{Secret}\r\nOther: 1"));
        var both = Assert.Throws<ArgumentException>(() => new KvClient(Options with { Headers = header }));

        Assert.DoesNotContain(Secret, $"{token} {both} {KvCredentials.FromToken(Secret)}", StringComparison.Ordinal);
    }

    private Task AnswerAsync(HttpContext context)
    {
        var response = context.Response;
        switch (context.Request.Path.Value!.Replace("/second", "", StringComparison.Ordinal))
        {
            case "/healthz/live" or "/healthz/ready":
                return Task.CompletedTask;
            case "/v1/addresses":
                return response.WriteAsync($$"""{"addresses":["{{_server.Address}}second"]}""");
            case "/v1/auth/login":
                var login = Interlocked.Increment(ref _logins);
                return _loginProblem(login) is { } refusal
                    ? RefuseAsync(response, refusal)
                    : response.WriteAsync($$"""{"user":"alice","token":"session-{{login}}","expiresInMs":3600000}""");
            default:
                _sent.Enqueue(context.Request.Headers.Authorization.ToString());
                return _requestProblem(_sent.Count) is { } problem
                    ? RefuseAsync(response, problem)
                    : AnyServer.ValueAsync(context);
        }
    }

    private static Task RefuseAsync(HttpResponse response, ProblemType problem)
    {
        response.StatusCode = problem.Status;
        return response.WriteAsync($$"""
            {"type":"{{ProblemType.UriPrefix}}{{problem.Name}}","title":"No","status":{{problem.Status}},"detail":"No."}
            """);
    }
}
