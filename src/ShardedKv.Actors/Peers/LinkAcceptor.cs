using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Listens for connections from other nodes. Until the node actor exists it closes them, and their nodes dial again.
/// </summary>
/// <param name="clock">Returns monotonic milliseconds. It must be thread-safe.</param>
internal sealed class LinkAcceptor(ILinkTransport links, PeerSettings settings, Func<long> clock)
{
    private volatile IActorRef? _node;
    private volatile bool _hadCallers;

    public ILinkTransport Links => links;

    /// <summary>When the listener was created, in monotonic milliseconds.</summary>
    public long OpenedAt { get; } = clock();

    /// <summary>Whether any connection has been accepted, even one that never identified itself.</summary>
    public bool HadCallers => _hadCallers;

    /// <summary>Starts listening.</summary>
    /// <returns>Null if this node makes no connections of its own. That is so if the actor system has no
    /// <see cref="LinkSetup"/>, and lacks Akka.Remote.</returns>
    /// <exception cref="SettingsException">The configured address cannot be bound, or the TLS files cannot be
    /// used.</exception>
    public static LinkAcceptor? Open(ExtendedActorSystem system, ShardedKvSettings settings, Func<long> clock)
    {
        if (!system.Settings.Setup.Get<LinkSetup>().HasValue && !RemoteSystems.HasRemoting(system))
        {
            if (settings.BootstrapNodes.Length > 1)
            {
                Logging.GetLogger(system, typeof(LinkAcceptor)).Error(
                    "This node cannot reach the other nodes, because akka.actor.provider is local. Set it to remote or cluster.");
            }

            return null;
        }

        var acceptor = new LinkAcceptor(
            LinkSetup.TransportOf(system, settings.Links, Logging.GetLogger(system, typeof(TcpLinks))),
            settings.Peer, clock);
        try
        {
            acceptor.Links.Listen(acceptor.Accept);
            return acceptor;
        }
        catch (LinkException refused)
        {
            _ = acceptor.CloseAsync();
            throw new SettingsException(LinkSettings.Section, refused.Message);
        }
    }

    /// <summary>Closes all connections.</summary>
    public Task CloseAsync() => links.DisposeAsync().AsTask();

    /// <summary>Stops turning connections away.</summary>
    /// <param name="node">The node actor, which gets each connection's first hello and finds the link for it.</param>
    public void AcceptFor(IActorRef node) => _node = node;

    private void Accept(LinkPipe pipe)
    {
        _hadCallers = true;
        if (_node is not { } node)
        {
            pipe.Dispose();
            return;
        }

        try
        {
            new PeerConnection(pipe, isOwn: false, settings, clock).Begin(node, hello: null);
        }
        catch
        {
            pipe.Dispose();
            throw;
        }
    }
}
