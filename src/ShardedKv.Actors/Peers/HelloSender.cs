using Akka.Actor;
using Akka.Remote;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Builds this node's hellos and sends them to the peer. It uses the open transports, or else the peer's address in
/// Akka.Remote. Only the link's actor may use it.
/// </summary>
internal sealed class HelloSender(PeerLinkOptions options, IActorContext context, PeerTransports ways)
{
    private string _peerRoot = options.PeerRoot;
    private string? _foundAt;

    public SelfDescription Self { get; } = new(options.Self, options.Link);

    public PeerSearch Search { get; } = new(options.Settings.SearchAfter, options.Clock());

    public RemotingQuarantine Quarantine { get; private set; } = new(context.System, options.PeerRoot, options.Region);

    /// <summary>
    /// The <see cref="PeerLinkOptions.Reconnect"/> action for the address at which the peer was last found.
    /// </summary>
    public Action Reconnect { get; private set; } = options.Reconnect;

    /// <summary>
    /// The link ID from the peer's last hello, or 0 if there is none. It changes when the peer's end restarts.
    /// </summary>
    public ulong KnownLink { get; set; }

    /// <summary>The address that the cluster has recorded for the peer, or empty if there is none.</summary>
    public string RegisteredAt { get; set; } = "";

    public PeerWire.Hello Build() => Self.Hello(KnownLink, Quarantine.Uid) with
    {
        Relays = options.Links is not null,
        History = options.History?.Invoke().ReportTo(options.Peer),
        Callee = options.Peer,
        CalleeAddress = RegisteredAt.Length == 0 ? "" : _foundAt ?? RegisteredAt,
    };

    /// <summary>
    /// Sends a hello. Without a direct transport, the hello goes through Akka.Remote, where the peer answers with the
    /// address of its link listener. It also goes to the peer's node actor, which creates a link to this node if it has
    /// none yet.
    /// </summary>
    public void Send()
    {
        ways.Relayed?.SendHello(Build());
        if (ways.Direct is { } way)
        {
            way.SendHello(Build());
        }
        else if (!options.IsClient && Search.IsDue(ways.MayDial, options.Clock()))
        {
            var hello = Build();
            context.ActorSelection($"{_peerRoot}/{PeerLink.NameFor(options.Self.Node)}")
                .Tell(hello, context.Self);
            context.ActorSelection(_peerRoot).Tell(hello with { Link = 0, KnownLink = 0 }, context.Parent);
        }
    }

    /// <summary>Updates what the hellos say about this node, and sends one at once if the peer needs to know.</summary>
    /// <param name="message">A message that <see cref="SelfDescription.Update"/> accepts.</param>
    public void UpdateSelf(object message)
    {
        if (Self.Update(message))
        {
            Send();
        }
    }

    public void Handle(QuarantinedEvent quarantined)
    {
        if (Quarantine.Handle(quarantined))
        {
            Send();
        }
    }

    public void Handle(PeerLocated found)
    {
        if (found.PeerRoot != _peerRoot)
        {
            (_peerRoot, Reconnect) = (found.PeerRoot, found.Reconnect);
            Quarantine = new RemotingQuarantine(context.System, found.PeerRoot, options.Region);
        }

        _foundAt = found.Address;
        Search.Found();
        Send();
    }
}
