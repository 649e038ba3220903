using Akka.Actor;
using Akka.Event;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Performs a link's handshake: it checks each hello, and opens the transport on which an accepted hello arrived. Only
/// the link's actor may use it.
/// </summary>
/// <remarks>
/// A hello names its sender's node, incarnation and cluster. Nothing is accepted from a peer that has not sent a hello,
/// or that belongs to another history. If the cluster knows the peer under another incarnation or address, its replicas
/// are ignored (<see cref="PeerTrust.NodeMessages"/>). Every change of <see cref="Trust"/> must be copied to
/// <see cref="Delivery"/>, which enforces it on the threads that read connections.
/// </remarks>
internal sealed class PeerAdmission(
    PeerLinkOptions options,
    IActorContext context,
    LinkEnd end,
    PeerTransports ways,
    HelloSender hellos,
    Delivery delivery,
    ILoggingAdapter log)
{
    private readonly PeerClaim _claim = new(options.Settings.HelloInterval, log);
    private readonly OneWayConnection _oneWay = new(2 * options.Settings.SilenceMax);
    private Contact _contact = Contact.Full;

    public PeerTrust Trust => _contact switch
    {
        Contact.None => PeerTrust.None,
        Contact.StatusOnly when _claim.Trust == PeerTrust.All => PeerTrust.NodeMessages,
        _ => _claim.Trust,
    };

    public void Expect(KnownPeer known)
    {
        _claim.Expect(known);
        delivery.Trust = Trust;
    }

    /// <summary>Call when the link goes down. The peer is not trusted again until it sends a new hello.</summary>
    public void Forget()
    {
        hellos.KnownLink = 0;
        _claim.Lost();
        delivery.Trust = Trust;
    }

    /// <summary>Answers a hello that came through Akka.Remote.</summary>
    public void HandleHello(PeerWire.Hello hello)
    {
        var verdict = CheckHello(hello);
        if (verdict == NameClaimResult.IsSecond)
        {
            context.Sender.Tell(hellos.Self.NameTakenHello(_claim.Holder), context.Self);
        }

        if (verdict != NameClaimResult.IsNode)
        {
            return;
        }

        ways.SetAnnouncedAddress(hello.Identity.LinkAddress);
        if (ways.IsConnected)
        {
            return;
        }

        var (now, isHeard) = (options.Clock(), hello.KnownLink == options.Link);
        end.HeardByRemoting(now);
        AdoptLinkId(hello);
        ways.Dial(hellos.Build());
        if (!isHeard)
        {
            context.Sender.Tell(hellos.Build(), context.Self);
        }

        if (!ways.OpenRemoting(hello, context.Sender, now))
        {
            return;
        }

        if (_oneWay.Detect(isHeard, now))
        {
            log.Warning(
                "This node receives messages from node {0}, but that node receives none from this one; reconnecting",
                options.Peer);
            hellos.Reconnect();
        }

        ReportSeen(hello);
    }

    public void HandleHello(PeerConnection connection, PeerWire.Hello hello)
    {
        if (connection.IsOwn && hello.Identity.Node != options.Peer)
        {
            ways.ForgetAddress();
        }

        switch (CheckHello(hello))
        {
            case NameClaimResult.IsNode:
                break;
            case NameClaimResult.IsSecond:
                // The connection times out by itself, because no link admits it. Closing it now could lose this hello.
                connection.SendHello(hellos.Self.NameTakenHello(_claim.Holder));
                return;
            default:
                connection.Dispose();
                return;
        }

        ways.SetAnnouncedAddress(hello.Identity.LinkAddress);
        if (!ways.Has(connection))
        {
            if (ways.Relayed is not null && hello.Link != hellos.KnownLink)
            {
                // The peer has restarted before its relays could report that it was gone.
                end.Lose();
                CheckHello(hello);
            }
            else if (ways.HasOlder(connection))
            {
                end.LoseDirect();
                CheckHello(hello);
            }

            AdoptLinkId(hello);
            ways.Add(connection);
            connection.MayBeSlow = (options.Self.IsReadOnly || hello.Identity.IsReadOnly)
                && !options.Self.IsClient && !options.IsClient;
            connection.Admit(context.Self, delivery);
            if (!connection.IsOwn)
            {
                connection.SendHello(hellos.Build());
                ways.Dial(hellos.Build());
            }
        }

        ReportSeen(hello);
    }

    /// <summary>Handles a hello that came through relays, and returns whether it was accepted.</summary>
    public bool HandleRelayedHello(PeerWire.Hello hello)
    {
        // Hellos from before the peer's restart may still arrive through a slow relay after it has reconnected.
        var isOther = hello.Link != hellos.KnownLink && end.IsUp;
        if ((isOther && options.Clock() - end.DirectHeardAt < RouteSelector.Grace.TotalMilliseconds)
            || CheckHello(hello) != NameClaimResult.IsNode)
        {
            return false;
        }

        if (isOther)
        {
            end.Lose();
            CheckHello(hello);
        }

        ways.SetAnnouncedAddress(hello.Identity.LinkAddress);
        AdoptLinkId(hello);
        ReportSeen(hello);
        return true;
    }

    /// <summary>
    /// Builds a history view for a process that knows at most its cluster's ID, such as a client node.
    /// </summary>
    private static HistoryView ViewOf(PeerIdentity self) =>
        new(self.Record(), self.Cluster is { } own ? new(new History(own.Value)) { IsBlank = true } : null, null);

    /// <summary>Decides whether the sender of a hello is this link's peer, and updates the trust in it.</summary>
    /// <returns>Null if the hello is rejected before its claim to the name is considered.</returns>
    private NameClaimResult? CheckHello(PeerWire.Hello hello)
    {
        if (hello.Identity.Node != options.Peer)
        {
            log.Warning(
                "Rejected a handshake from a node named {0} on the link to {1}", hello.Identity.Node, options.Peer);
            return null;
        }

        if (hello.First is { } first)
        {
            context.Parent.Tell(new NameTaken(first, options.Peer));
            return null;
        }

        // A node of another history must neither count as present, nor keep this history's node from using the name.
        var contact = hello.ContactWith(options.History?.Invoke() ?? ViewOf(hellos.Self.Identity));
        if (contact == Contact.None || hello.History is { IsAnswer: true })
        {
            _contact = _claim.Holder?.Incarnation == hello.Identity.Incarnation ? contact : _contact;
            delivery.Trust = Trust;
            context.Parent.Tell(new PeerRefused(hello));
            return null;
        }

        var verdict = _claim.CheckClaim(
            hello.Identity, new MonotonicTime(end.HeardAt), new MonotonicTime(options.Clock()));
        _contact = verdict == NameClaimResult.IsNode ? contact : _contact;
        delivery.Trust = Trust;
        if (verdict == NameClaimResult.IsNode)
        {
            hellos.Quarantine.HandlePeerQuarantine(hello.QuarantinedUid);
        }

        return verdict;
    }

    /// <summary>
    /// If the hello has a new link ID, resets the outbox and the routing. The peer's new instance would not answer what
    /// was queued for the old one.
    /// </summary>
    private void AdoptLinkId(PeerWire.Hello hello)
    {
        if (hello.Link != hellos.KnownLink)
        {
            hellos.KnownLink = hello.Link;
            end.Sender.Reset();
            end.Routing.Reset();
        }
    }

    private void ReportSeen(PeerWire.Hello hello)
    {
        end.Routing.RecordHello(hello, Trust);
        hellos.Search.Heard(hello.Disk.IsStopping);
        context.Parent.Tell(new PeerSeen(hello.Identity)
        {
            Call = hello.AsCall(),
            Disk = hello.Disk,
            Leads = Trust == PeerTrust.All ? hello.Leads : [],
            FallbackReason = ways.Current is AkkaRemoteTransport ? ways.Failure : null,
        });
    }
}
