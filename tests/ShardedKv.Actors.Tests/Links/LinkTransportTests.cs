using System.IO.Pipelines;
using System.Threading.Channels;
using ShardedKv.Actors.Links;

namespace ShardedKv.Actors.Tests.Links;

/// <summary>What every transport keeps, whatever carries its bytes.</summary>
public abstract class LinkTransportTests : IAsyncLifetime
{
    /// <summary>A bound against hanging, not a measure.</summary>
    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private readonly Channel<LinkPipe> _accepted = Channel.CreateUnbounded<LinkPipe>();
    private readonly CancellationTokenSource _patience = new(Patience);
    private ILinkTransport _here = null!;
    private ILinkTransport _there = null!;

    public Task InitializeAsync()
    {
        (_here, _there) = (Create(), Create());
        _there.Listen(pipe => _accepted.Writer.TryWrite(pipe));
        return Task.CompletedTask;
    }

    public virtual async Task DisposeAsync()
    {
        await _here.DisposeAsync();
        await _there.DisposeAsync();
        _patience.Dispose();
    }

    [Fact]
    public async Task Bytes_arrive_both_ways_in_their_order()
    {
        var (dialled, accepted) = await ConnectAsync();
        var sent = new byte[3 * 1024 * 1024];
        new Random(1).NextBytes(sent);

        var back = SendAsync(accepted, sent);
        var forth = SendAsync(dialled, sent);

        Assert.Equal(sent, await ReceiveAsync(accepted, sent.Length));
        Assert.Equal(sent, await ReceiveAsync(dialled, sent.Length));
        await Task.WhenAll(forth, back);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_connection_that_one_side_ends_ends_on_both(bool isByDialler)
    {
        var (dialled, accepted) = await ConnectAsync();
        var (ending, other) = isByDialler ? (dialled, accepted) : (accepted, dialled);
        var reads = new[] { IsOverAsync(ending), IsOverAsync(other) };

        ending.Dispose();
        ending.Dispose();

        Assert.All(await Task.WhenAll(reads).WaitAsync(Patience), Assert.True);
    }

    /// <summary>Who does not read holds up the writer, not the memory; and the writer can leave all the same.</summary>
    [Fact]
    public async Task A_write_that_nobody_reads_waits_until_the_connection_ends()
    {
        var (dialled, _) = await ConnectAsync();
        var flood = FloodAsync(dialled);

        Assert.False(flood.IsCompleted);
        dialled.Dispose();

        await flood.WaitAsync(Patience);
    }

    [Fact]
    public async Task A_transport_that_ends_takes_its_connections_along()
    {
        var (dialled, _) = await ConnectAsync();
        var read = IsOverAsync(dialled);

        await _there.DisposeAsync();

        Assert.True(await read.WaitAsync(Patience));
        var refused = await Assert.ThrowsAsync<LinkException>(() => _here.ConnectAsync(_there.Address!, _patience.Token));
        Assert.Contains(_there.Address!, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Who_no_longer_wants_to_connect_is_let_go()
    {
        using var cancelled = new CancellationTokenSource();
        await cancelled.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _here.ConnectAsync(_there.Address!, cancelled.Token));
    }

    [Fact]
    public async Task An_address_of_another_form_is_refused_with_its_text()
    {
        var refused = await Assert.ThrowsAsync<LinkException>(() => _here.ConnectAsync("nowhere", _patience.Token));

        Assert.Contains("'nowhere'", refused.Message, StringComparison.Ordinal);
    }

    private protected abstract ILinkTransport Create();

    /// <summary>A node that clients flood has a long queue in its pool, and a heartbeat must not wait in it.</summary>
    private protected async Task AssertLargeFrameNeedsNoPoolThreadAsync()
    {
        var (dialled, accepted) = await ConnectAsync();
        var sent = new byte[32 << 20];
        new Random(1).NextBytes(sent);
        sent.CopyTo(dialled.Output.GetMemory(sent.Length));
        dialled.Output.Advance(sent.Length);
        var endedOnPool = EndsOnPoolAsync(dialled.Output.FlushAsync());

        Assert.True(accepted.TryWaitOnReader());
        var received = await Task.Factory.StartNew(
            () => ReceiveAsync(accepted, sent.Length) is { IsCompleted: true } all ? all : throw new InvalidOperationException("A read left its thread."),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default).Unwrap().WaitAsync(Patience);

        Assert.True(sent.AsSpan().SequenceEqual(received));
        Assert.False(await endedOnPool.WaitAsync(Patience));

        static async Task<bool> EndsOnPoolAsync(ValueTask<FlushResult> flush)
        {
            await flush.ConfigureAwait(false);
            return Thread.CurrentThread.IsThreadPoolThread;
        }
    }

    private protected async Task<(LinkPipe Dialled, LinkPipe Accepted)> ConnectAsync()
    {
        var dialled = await _here.ConnectAsync(_there.Address!, _patience.Token);
        return (dialled, await _accepted.Reader.ReadAsync(_patience.Token));
    }

    private static async Task SendAsync(LinkPipe pipe, ReadOnlyMemory<byte> bytes)
    {
        for (var at = 0; at < bytes.Length; at += 100_000)
        {
            await pipe.Output.WriteAsync(bytes.Slice(at, Math.Min(100_000, bytes.Length - at)));
        }
    }

    private async Task<byte[]> ReceiveAsync(LinkPipe pipe, int length)
    {
        var bytes = new MemoryStream();
        while (bytes.Length < length)
        {
            var read = await pipe.Input.ReadAsync(_patience.Token);
            foreach (var piece in read.Buffer)
            {
                bytes.Write(piece.Span);
            }

            pipe.Input.AdvanceTo(read.Buffer.End);
        }

        return bytes.ToArray();
    }

    private protected async Task<bool> IsOverAsync(LinkPipe pipe)
    {
        try
        {
            return (await pipe.Input.ReadAsync(_patience.Token)).IsCompleted;
        }
        catch (IOException)
        {
            return true;
        }
    }

    private async Task FloodAsync(LinkPipe pipe)
    {
        try
        {
            while (!(await pipe.Output.WriteAsync(new byte[1024 * 1024], _patience.Token)).IsCompleted)
            {
            }
        }
        catch (IOException)
        {
        }
    }
}
