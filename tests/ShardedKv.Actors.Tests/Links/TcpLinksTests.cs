using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Akka.Event;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Tests.Links;

public sealed class TcpLinksTests : LinkTransportTests
{
    [SkippableTheory]
    [InlineData("127.0.0.1", "127.0.0.1")]
    [InlineData("localhost", "localhost")]
    [InlineData("::1", "[::1]")]
    [InlineData("::", "127.0.0.1")]
    public async Task Every_kind_of_address_is_listened_on_and_found(string host, string shown)
    {
        Skip.If(host.Contains(':', StringComparison.Ordinal) && !Socket.OSSupportsIPv6, "This machine has no IPv6.");
        await using var there = Links(Any with { Host = host, PublicHost = shown });
        await using var here = Links(Any);
        var accepted = new TaskCompletionSource<LinkPipe>();
        there.Listen(accepted.SetResult);

        using var dialled = await here.ConnectAsync(there.Address!, CancellationToken.None).WaitAsync(Patience);

        Assert.StartsWith(shown + ":", there.Address, StringComparison.Ordinal);
        (await accepted.Task.WaitAsync(Patience)).Dispose();
    }

    [Fact]
    public Task A_large_frame_is_sent_and_received_without_the_thread_pool() => AssertLargeFrameNeedsNoPoolThreadAsync();

    [Fact]
    public async Task A_derived_port_that_is_taken_gives_way_to_a_free_one()
    {
        using var other = Taken(out var port);
        await using var links = Links(Any with { Port = port });

        links.Listen(pipe => pipe.Dispose());

        Assert.NotEqual($"127.0.0.1:{port}", links.Address);
    }

    [Fact]
    public async Task A_named_port_that_is_taken_is_an_error_with_its_remedy()
    {
        using var other = Taken(out var port);
        await using var links = Links(Any with { Port = port, IsPortFixed = true });

        var refused = Assert.Throws<LinkException>(() => links.Listen(pipe => pipe.Dispose()));

        Assert.Contains($"{port}", refused.Message, StringComparison.Ordinal);
        Assert.Contains("sharded-kv.links.port", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Others_are_told_the_public_address()
    {
        await using var links = Links(Any with { PublicHost = "n1.example", PublicPort = 17_000 });

        links.Listen(pipe => pipe.Dispose());

        Assert.Equal("n1.example:17000", links.Address);
    }

    [Fact]
    public async Task A_node_that_starts_again_takes_its_port_at_once()
    {
        var first = Links(Any);
        var accepted = new TaskCompletionSource<LinkPipe>();
        first.Listen(accepted.SetResult);
        await using var here = Links(Any);
        using var dialled = await here.ConnectAsync(first.Address!, CancellationToken.None).WaitAsync(Patience);
        (await accepted.Task.WaitAsync(Patience)).Dispose();
        await first.DisposeAsync();

        await using var second = Links(Any with { Port = LinkAddress.Parse(first.Address!).Port, IsPortFixed = true });
        second.Listen(pipe => pipe.Dispose());

        Assert.Equal(first.Address, second.Address);
    }

    [Fact]
    public async Task One_who_cannot_take_a_connection_is_asked_for_the_next()
    {
        await using var there = Links(Any);
        await using var here = Links(Any);
        var accepted = new TaskCompletionSource<LinkPipe>();
        var calls = 0;
        there.Listen(pipe =>
        {
            if (Interlocked.Increment(ref calls) == 1)
            {
                throw new InvalidOperationException("not now");
            }

            accepted.SetResult(pipe);
        });

        using var first = await here.ConnectAsync(there.Address!, CancellationToken.None).WaitAsync(Patience);
        using var second = await here.ConnectAsync(there.Address!, CancellationToken.None).WaitAsync(Patience);

        (await accepted.Task.WaitAsync(Patience)).Dispose();
    }

    [Fact]
    public async Task One_connection_too_many_is_closed_and_the_next_may_be_taken_again()
    {
        var log = new TestLog();
        await using var there = new TcpLinks(Any, log) { ConnectionsMax = 1 };
        await using var here = Links(Any);
        var accepted = Channel.CreateUnbounded<LinkPipe>();
        there.Listen(pipe => accepted.Writer.TryWrite(pipe));
        using var first = await here.ConnectAsync(there.Address!, CancellationToken.None).WaitAsync(Patience);
        var taken = await accepted.Reader.ReadAsync().AsTask().WaitAsync(Patience);

        using var second = await here.ConnectAsync(there.Address!, CancellationToken.None).WaitAsync(Patience);
        Assert.True(await IsOverAsync(second).WaitAsync(Patience));
        Assert.Contains("because the limit of", Assert.Single(log.Lines), StringComparison.Ordinal);

        taken.Dispose();
        using var third = await here.ConnectAsync(there.Address!, CancellationToken.None).WaitAsync(Patience);
        (await accepted.Reader.ReadAsync().AsTask().WaitAsync(Patience)).Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_read_that_waits_on_its_own_thread_brings_what_comes_and_ends_with_the_connection(bool isEndedHere)
    {
        await using var there = new TcpLinks(Any, NoLogger.Instance) { ThreadsMax = 1 };
        await using var here = Links(Any);
        var accepted = Channel.CreateUnbounded<LinkPipe>();
        there.Listen(pipe => accepted.Writer.TryWrite(pipe));
        using var dialled = await here.ConnectAsync(there.Address!, CancellationToken.None).WaitAsync(Patience);
        using var second = await here.ConnectAsync(there.Address!, CancellationToken.None).WaitAsync(Patience);
        using var taken = await accepted.Reader.ReadAsync().AsTask().WaitAsync(Patience);
        using var other = await accepted.Reader.ReadAsync().AsTask().WaitAsync(Patience);
        Assert.True(taken.TryWaitOnReader());
        Assert.False(other.TryWaitOnReader());
        var came = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        var reading = Task.Factory.StartNew(
            () =>
            {
                // Done when they return.
                var read = taken.Input.ReadAsync();
                Assert.True(read.IsCompleted);
                came.SetResult((int)read.Result.Buffer.Length);
                taken.Input.AdvanceTo(read.Result.Buffer.End);
                return IsOverAsync(taken);
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default).Unwrap();

        await dialled.Output.WriteAsync("skv"u8.ToArray());
        Assert.Equal(3, await came.Task.WaitAsync(Patience));
        (isEndedHere ? taken : dialled).Dispose();

        Assert.True(await reading.WaitAsync(Patience));
        taken.Dispose();
        Assert.True(await IsOverAsync(taken).WaitAsync(Patience));
        Assert.True(other.TryWaitOnReader());
    }

    private protected override ILinkTransport Create() => Links(Any);

    internal static LinkSettings Any { get; } = new()
    {
        Host = "127.0.0.1",
        Port = 0,
        IsPortFixed = false,
        PublicHost = "127.0.0.1",
        PublicPort = null,
        Tls = null,
    };

    private static TcpLinks Links(LinkSettings settings) => new(settings, NoLogger.Instance);

    private static TcpListener Taken(out int port)
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        port = ((IPEndPoint)listener.LocalEndpoint).Port;
        return listener;
    }
}
