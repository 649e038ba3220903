using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Client.Tests;

public sealed class LockTests : IAsyncLifetime
{
    private static readonly Key Name = Key.Of(new byte[] { (byte)'l', 0xFF });
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(30);

    private StoreInProcess _node = null!;
    private KvClient _client = null!;

    public async Task InitializeAsync()
    {
        _node = await StoreInProcess.StartAsync(1);
        _node.Region = new KvTestRegion();
        _client = new KvClient(new KvClientOptions([_node.Address]));
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task A_lock_is_held_until_it_is_disposed_and_then_the_next_one_has_it()
    {
        var lasts = TimeSpan.FromMinutes(1);
        var first = await _client.LockAsync(Name, lasts);
        var second = _client.LockAsync(Name, lasts);
        Assert.Null(await _client.TryLockAsync(Name, lasts));

        Assert.False(second.IsCompleted);
        Assert.False(first.Lost.IsCancellationRequested);
        Assert.IsType<Done>((await _client.AskAsync(new Put(Name, default) { Holding = first.Token })).Reply);
        await first.DisposeAsync();
        await using var held = await second.WaitAsync(Soon);
        Assert.True(held.Token.Number > first.Token.Number);
        Assert.Equal(RejectReason.LockLost, Assert.IsType<Rejected>((await _client.AskAsync(new Get(Name) { Holding = first.Token })).Reply).Reason);
    }

    [Fact]
    public async Task A_renewal_is_for_the_holder_alone()
    {
        var (holder, lasts) = (LockHolder.New(), TimeSpan.FromMinutes(1));
        var held = Assert.IsType<LockHeld>((await _client.AskAsync(new AcquireLock(Name, holder, lasts))).Reply);

        var renewed = Assert.IsType<LockHeld>((await _client.AskAsync(new RenewLock(Name, holder, 10 * lasts))).Reply);

        Assert.Equal((held.Token, 10 * lasts), (renewed.Token, renewed.ExpiresIn));
        Assert.IsType<LockLost>((await _client.AskAsync(new RenewLock(Name, LockHolder.New(), lasts))).Reply);
    }

    [Fact]
    public async Task A_delayed_attempt_of_a_release_leaves_the_holders_next_grant_alone()
    {
        using var network = new DelayingFirstRelease();
        using var client = new KvClient(new KvClientOptions([_node.Address]) { Handler = network });
        var acquire = new AcquireLock(Name, LockHolder.New(), TimeSpan.FromMinutes(1));
        Assert.IsType<LockHeld>((await client.AskAsync(acquire)).Reply);
        Assert.IsType<LockReleased>((await client.AskAsync(new ReleaseLock(Name, acquire.Holder))).Reply);
        var again = Assert.IsType<LockHeld>((await client.AskAsync(acquire)).Reply);

        await network.DeliverAsync();

        Assert.Equal(again.Token, Assert.IsType<LockTaken>((await client.AskAsync(new GetLock(Name))).Reply).By);
        Assert.IsType<LockReleased>((await client.AskAsync(new ReleaseLock(Name, acquire.Holder))).Reply);
        Assert.IsType<NotFound>((await client.AskAsync(new GetLock(Name))).Reply);
    }

    [Fact]
    public async Task Who_gives_up_leaves_the_line()
    {
        await using var held = await _client.LockAsync(Name);
        using var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(200));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _client.LockAsync(Name, cancellation: patience.Token));

        Assert.Equal(1, Assert.IsType<LockTaken>((await _client.AskAsync(new GetLock(Name))).Reply).Ahead);
    }

    /// <summary>Keeps the first release, as a node behind a partition does, and leaves the client without an answer.
    /// </summary>
    private sealed class DelayingFirstRelease() : DelegatingHandler(new SocketsHttpHandler())
    {
        private HttpRequestMessage? _delayed;

        public async Task DeliverAsync()
        {
            Assert.NotNull(_delayed);
            using var response = await base.SendAsync(_delayed, CancellationToken.None);
            response.EnsureSuccessStatusCode();
        }

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellationToken);
            if (_delayed is not null || !body.Contains("\"release\"", StringComparison.Ordinal))
            {
                return await base.SendAsync(request, cancellationToken);
            }

            _delayed = new HttpRequestMessage(request.Method, request.RequestUri) { Content = new StringContent(body) };
            foreach (var (name, values) in request.Headers)
            {
                _delayed.Headers.TryAddWithoutValidation(name, values);
            }

            throw new HttpRequestException(HttpRequestError.ResponseEnded);
        }
    }
}
