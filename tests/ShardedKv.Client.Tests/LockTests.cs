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
    public async Task A_lock_is_renewed_until_it_is_disposed_and_then_the_next_one_has_it()
    {
        var lasts = TimeSpan.FromSeconds(1);
        var first = await _client.LockAsync(Name, lasts);
        var second = _client.LockAsync(Name, lasts);
        Assert.Null(await _client.TryLockAsync(Name, lasts));

        await Task.Delay(lasts * 2);

        Assert.False(second.IsCompleted);
        Assert.False(first.Lost.IsCancellationRequested);
        Assert.IsType<Done>((await _client.AskAsync(new Put(Name, default) { Holding = first.Token })).Reply);
        await first.DisposeAsync();
        await using var held = await second.WaitAsync(Soon);
        Assert.True(held.Token.Number > first.Token.Number);
        Assert.Equal(RejectReason.LockLost, Assert.IsType<Rejected>((await _client.AskAsync(new Get(Name) { Holding = first.Token })).Reply).Reason);
    }

    [Fact]
    public async Task Who_cannot_renew_a_lock_is_told_before_somebody_else_has_it()
    {
        var region = _node.Region!;
        await using var held = await _client.LockAsync(Name, TimeSpan.FromSeconds(2));
        var next = region.LockAsync(Name);
        _node.Instead = request => request is RenewLock ? new Unavailable("the test does not want it") : null;
        var lost = new TaskCompletionSource();
        held.Lost.Register(lost.SetResult);

        await lost.Task.WaitAsync(Soon);

        Assert.False(next.IsCompleted);
        await (await next.WaitAsync(Soon)).DisposeAsync();
    }

    [Fact]
    public async Task Who_gives_up_leaves_the_line()
    {
        await using var held = await _client.LockAsync(Name);
        using var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(200));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _client.LockAsync(Name, cancellation: patience.Token));

        Assert.Equal(1, Assert.IsType<LockTaken>((await _client.AskAsync(new GetLock(Name))).Reply).Ahead);
    }
}
