using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Peers;

/// <summary>Where the connections that other nodes make come in. Until the node's actor is there they are closed, and come again.</summary>
/// <param name="clock">Monotonic milliseconds, from any thread.</param>
internal sealed class LinkDoor(ILinkTransport links, PeerSettings settings, Func<long> clock)
{
    private volatile IActorRef? _node;
    private volatile bool _hadCallers;

    public ILinkTransport Links => links;

    /// <summary>Monotonic milliseconds.</summary>
    public long OpenedAt { get; } = clock();

    /// <summary>Somebody has connected, whether or not the node has heard who it is.</summary>
    public bool HadCallers => _hadCallers;

    /// <returns>Null: this node has no links. Without Akka.Remote there are no other nodes, unless the system's setup says how they are reached.</returns>
    /// <exception cref="SettingsException">Nobody can listen where the settings say, or the files for TLS cannot be used.</exception>
    public static LinkDoor? Open(ExtendedActorSystem system, ShardedKvSettings settings, Func<long> clock)
    {
        // By adapters of Akka.Remote's transport, tests cut actor systems off from each other, and mean the store in them, too: its traffic goes that way there.
        var isCutByTests = ClassicTransport.HasAdapters(system.Settings.Config);
        if (!system.Settings.Setup.Get<LinkSetup>().HasValue && (isCutByTests || !RemoteSystems.HasRemoting(system)))
        {
            if (!RemoteSystems.HasRemoting(system) && settings.BootstrapNodes.Length > 1)
            {
                Logging.GetLogger(system, typeof(LinkDoor)).Error(
                    "This node cannot reach the other nodes, because akka.actor.provider is local. Set it to remote or cluster.");
            }

            return null;
        }

        var door = new LinkDoor(LinkSetup.TransportOf(system, settings.Links, Logging.GetLogger(system, typeof(TcpLinks))), settings.Peer, clock);
        try
        {
            door.Links.Listen(door.Take);
            return door;
        }
        catch (LinkException refused)
        {
            _ = door.CloseAsync();
            throw new SettingsException(LinkSettings.Section, refused.Message);
        }
    }

    /// <summary>Ends all connections.</summary>
    public Task CloseAsync() => links.DisposeAsync().AsTask();

    /// <param name="node">Hears who speaks, and finds the link to that node.</param>
    public void OpenTo(IActorRef node) => _node = node;

    private void Take(LinkPipe pipe)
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
