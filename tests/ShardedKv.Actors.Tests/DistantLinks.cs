using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;
using System.Threading.Channels;
using ShardedKv.Actors.Links;

namespace ShardedKv.Actors.Tests;

/// <summary>Delays both directions of the connections that a node makes, without limiting their rate.</summary>
internal sealed class DistantLinks(ILinkTransport near, TimeSpan roundTrip) : ILinkTransport
{
    public string? Address => near.Address;

    public string? NodeAddress => near.NodeAddress;

    public static LinkSetup Around(LinkSetup setup, TimeSpan roundTrip) => roundTrip == TimeSpan.Zero
        ? setup
        : new LinkSetup(() => new DistantLinks(setup.Create(), roundTrip), setup.Standstill);

    public string? AddressOf(string node) => near.AddressOf(node);

    public void Listen(Action<LinkPipe> accept) => near.Listen(accept);

    public async Task<LinkPipe> ConnectAsync(string address, CancellationToken cancellation)
    {
        await Task.Delay(roundTrip, cancellation);
        var connection = await near.ConnectAsync(address, cancellation);
        var options = new PipeOptions(useSynchronizationContext: false);
        var (incoming, outgoing) = (new Pipe(options), new Pipe(options));
        var own = new MemoryEnd(incoming.Reader, outgoing.Writer);
        var line = new MemoryEnd(outgoing.Reader, incoming.Writer);
        _ = Task.Run(() => CarryAsync(connection.Input, line.Output, own.End), CancellationToken.None);
        _ = Task.Run(() => CarryAsync(line.Input, connection.Output, connection.Dispose), CancellationToken.None);
        return new LinkPipe(own, connection.Peer, () =>
        {
            own.End();
            line.End();
        });
    }

    public ValueTask DisposeAsync() => near.DisposeAsync();

    private async Task CarryAsync(PipeReader from, PipeWriter to, Action end)
    {
        var underWay = Channel.CreateUnbounded<(long SentAt, byte[] Bytes)>();
        var delivery = DeliverAsync(underWay.Reader, to);
        for (var isOver = false; !isOver;)
        {
            var read = await from.ReadAsync();
            underWay.Writer.TryWrite((Stopwatch.GetTimestamp(), read.Buffer.ToArray()));
            from.AdvanceTo(read.Buffer.End);
            isOver = read.IsCompleted;
        }

        underWay.Writer.Complete();
        await delivery;
        end();
    }

    private async Task DeliverAsync(ChannelReader<(long SentAt, byte[] Bytes)> underWay, PipeWriter to)
    {
        await foreach (var (sentAt, bytes) in underWay.ReadAllAsync())
        {
            var left = (roundTrip / 2) - Stopwatch.GetElapsedTime(sentAt);
            await Task.Delay(left > TimeSpan.Zero ? left : TimeSpan.Zero);
            await to.WriteAsync(bytes);
        }
    }
}
