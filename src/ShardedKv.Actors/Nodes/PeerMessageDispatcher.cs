using Akka.Event;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Bootstrap;

namespace ShardedKv.Actors.Nodes;

/// <summary>Dispatches a message from another node to the component of this node that handles it.</summary>
internal static class PeerMessageDispatcher
{
    public static void Dispatch(PeerMessage peerMessage, NodeParts node, NodeSpec spec, ILoggingAdapter log)
    {
        // The nodes of a history that has stopped still tell operators that they run, and why they do not serve.
        var isStopped = node.Core.Entry.Histories.IsStopped;
        if (isStopped && peerMessage.Kind is not (PeerMessageKind.StatusQuery or PeerMessageKind.StatusAnswer))
        {
            return;
        }

        switch (peerMessage.Kind)
        {
            case PeerMessageKind.Bootstrap:
                var record = BootstrapCodec.Decode(peerMessage.Body);
                node.Run(node.Core.TellEntry(entry => entry.BootstrapReceived(peerMessage.Peer, record)));
                break;
            case PeerMessageKind.Call or PeerMessageKind.CallAnswer:
                spec.Calls.Receive(peerMessage);
                break;
            case PeerMessageKind.ClientLoad:
                if (!spec.Clients.Take(peerMessage))
                {
                    log.Warning("Cannot read the load that the client {0} has reported", peerMessage.Peer);
                }

                break;
            case PeerMessageKind.StatusQuery:
                var own = node.OwnReport().Encode();
                node.Peers.Tell(peerMessage.Peer, new PeerMessage(peerMessage.Peer, PeerMessageKind.StatusAnswer, own));
                break;
            case PeerMessageKind.StatusAnswer:
                if (node.Status.HandleReport(peerMessage, node.LocalView) is { } report && !isStopped)
                {
                    node.Run(node.Core.RecordReport(ReportedFacts.Of(report)));
                }

                break;
            default:
                if (!node.Replicas.TryHandle(peerMessage) && !TryDispatchToMetaGroup(peerMessage, node, log))
                {
                    log.Warning(
                        "Node {0} sent a message of kind {1}, which this version does not know",
                        peerMessage.Peer, peerMessage.Kind);
                }

                break;
        }
    }

    /// <returns>False if the message is not about the meta group.</returns>
    private static bool TryDispatchToMetaGroup(PeerMessage message, NodeParts node, ILoggingAdapter log)
    {
        if (MessageKinds.FromPeer(message.Kind) is not { } kind)
        {
            return false;
        }

        try
        {
            node.Run(node.Core.TellCluster(cluster => cluster.Receive(message.Peer, kind, message.Body)));
        }
        catch (Exception broken) when (broken is CoreFormatException or ArgumentException)
        {
            log.Warning("Cannot read a message of kind {0} from {1}: {2}", message.Kind, message.Peer, broken.Message);
        }

        return true;
    }
}
