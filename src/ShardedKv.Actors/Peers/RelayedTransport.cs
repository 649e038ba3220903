using Google.Protobuf;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Engine.Network;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// A transport that carries a link's batches through other nodes, inside the batches of other links. Only the link's
/// actor may use it.
/// </summary>
/// <remarks>
/// An end-to-end credit window bounds what is queued at the relays. A batch that a relay drops is not sent again. As
/// with a full queue, whoever needs an answer retries.
/// </remarks>
internal sealed class RelayedTransport(PeerLinkOptions options, Route route) : IPeerTransport
{
    private readonly CreditWindow _window = new(options.Settings);

    public Route Route => route;

    public bool IsBusy => false;

    public long FreeCapacity => _window.FreeCapacity;

    public long FreeBulkCapacity => _window.FreeBulkCapacity;

    // Each hello asks for credit, so a lost answer cannot leave the window closed.
    public void SendHello(PeerWire.Hello hello) => LinkItems.Send(
        options,
        route,
        new LinkItem { Kind = LinkItemKind.Traffic, Hello = HelloCodec.Write(hello), Number = _window.Add(0) });

    public void Send(Batch batch, int bytes)
    {
        var number = _window.Add(bytes);
        var needsCredit = FreeCapacity < options.Settings.WindowBytesMax / 2
            || FreeBulkCapacity < options.Settings.BulkWindowBytesMax / 2;
        var item = new LinkItem { Kind = LinkItemKind.Traffic, Batch = batch.ToByteString() };
        item.Number = needsCredit ? number : 0;
        LinkItems.Send(options, route, item);
    }

    public void Credit(ulong number) => _window.Credit(number);
}
