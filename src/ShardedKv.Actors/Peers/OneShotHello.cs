using Akka.Actor;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Sends a single hello to another node's link listener. The connection closes by itself, because no link admits it.
/// </summary>
/// <param name="clock">Returns monotonic milliseconds. It must be thread-safe.</param>
internal sealed class OneShotHello(ILinkTransport links, PeerSettings settings, Func<long> clock)
{
    private static readonly TimeSpan ConnectMax = TimeSpan.FromSeconds(1);

    /// <param name="listener">Gets the answer as <see cref="HelloReceived"/>.</param>
    /// <returns>False if no connection was made.</returns>
    public async Task<bool> TryAsync(string address, PeerWire.Hello hello, IActorRef listener)
    {
        using var patience = new CancellationTokenSource(ConnectMax);
        LinkPipe? pipe = null;
        try
        {
            pipe = await links.ConnectAsync(address, patience.Token).ConfigureAwait(false);
            new PeerConnection(pipe, isOwn: true, settings, clock).Begin(listener, hello);
            return true;
        }
        catch (Exception)
        {
            // It is normal that no node listens at the address.
            pipe?.Dispose();
            return false;
        }
    }
}
