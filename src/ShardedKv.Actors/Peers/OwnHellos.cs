using Akka.Actor;
using Akka.Remote;

namespace ShardedKv.Actors.Peers;

/// <summary>Says hello to the peer: on the ways that are open, or else wherever Akka.Remote may find it. For the link's
/// actor alone.</summary>
internal sealed class OwnHellos(PeerLinkOptions options, IActorContext context, PeerWays ways)
{
    private string _peerRoot = options.PeerRoot;
    private string? _foundAt;

    public SelfAtLink Self { get; } = new(options.Self, options.Link);

    public PeerSearch Search { get; } = new(options.Settings.SearchAfter, options.Clock());

    public RemotingQuarantine Quarantine { get; private set; } = new(context.System, options.PeerRoot, options.Region);

    /// <summary>As in <see cref="PeerLinkOptions"/>, for the address at which the peer was last found.</summary>
    public Action Reconnect { get; private set; } = options.Reconnect;

    /// <summary>Names the start of the peer's end that was heard last; 0: none.</summary>
    public ulong KnownLink { get; set; }

    /// <summary>The address that the cluster has for the peer; empty: none.</summary>
    public string RegisteredAt { get; set; } = "";

    public PeerWire.Hello Own() => Self.Hello(KnownLink, Quarantine.Uid) with
    {
        Relays = options.Links is not null,
        History = options.History?.Invoke().ReportTo(options.Peer),
        Callee = options.Peer,
        CalleeAddress = RegisteredAt.Length == 0 ? "" : _foundAt ?? RegisteredAt,
    };

    /// <summary>Through Akka.Remote the peer says where its links are. One that has no link to this node yet makes it
    /// when its node actor hears who this is.</summary>
    public void Say()
    {
        ways.Relayed?.Say(Own());
        if (ways.Direct is { } way)
        {
            way.Say(Own());
        }
        else if (!options.IsClient && Search.IsDue(ways.MayDial, options.Clock()))
        {
            var hello = Own();
            context.ActorSelection($"{_peerRoot}/{PeerLink.NameFor(options.Self.Node)}")
                .Tell(hello, context.Self);
            context.ActorSelection(_peerRoot).Tell(hello with { Link = 0, KnownLink = 0 }, context.Parent);
        }
    }

    /// <param name="message">As in <see cref="SelfAtLink.Take"/>.</param>
    public void Describe(object message)
    {
        if (Self.Take(message))
        {
            Say();
        }
    }

    public void Take(QuarantinedEvent quarantined)
    {
        if (Quarantine.Take(quarantined))
        {
            Say();
        }
    }

    public void Take(PeerIsAt found)
    {
        if (found.PeerRoot != _peerRoot)
        {
            (_peerRoot, Reconnect) = (found.PeerRoot, found.Reconnect);
            Quarantine = new RemotingQuarantine(context.System, found.PeerRoot, options.Region);
        }

        _foundAt = found.Address;
        Search.Found();
        Say();
    }
}
