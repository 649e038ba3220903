using Akka.Event;
using ShardedKv.Actors.Peers;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Failures;
using ShardedKv.Core.Meta;
using ShardedKv.Storage;

namespace ShardedKv.Actors.Nodes;

/// <summary>Does what a <see cref="ClusterEntry"/> decides: keeps the cluster's record, tells other nodes of it, and tells the operator what is wrong.</summary>
/// <param name="entered">The node belongs to the cluster of this record, durably. Once.</param>
/// <param name="copied">As <see cref="NodeIsCopied"/>.</param>
internal sealed class EntryWork(ClusterEntry entry, DataDirectory directory, PeerTable peers, ILoggingAdapter log, Action<BootstrapRecord> entered, Action copied)
{
    // A shortage kept it from being saved. The effects behind it wait until it is.
    private BootstrapRecord? _unsaved;

    /// <summary>To be looked at; what happens is told to this object.</summary>
    public ClusterEntry Entry => entry;

    public void Begin() => CarryOut();

    /// <summary>Called on each tick of the node.</summary>
    public void Tick()
    {
        if (_unsaved is { } record)
        {
            Save(record);
            CarryOut();
        }
    }

    public void See(PeerIdentity peer)
    {
        entry.PeerSeen(new NodeHello(peer.Record(), peer.Cluster));
        CarryOut();
    }

    public void Lose(NodeName node) => entry.PeerLost(node);

    public void Read(PeerMessage peerMessage)
    {
        entry.BootstrapReceived(peerMessage.Peer, BootstrapCodec.Decode(peerMessage.Body));
        CarryOut();
    }

    public void Take(NameTaken taken)
    {
        entry.NameTaken(taken.Peer, taken.First);
        CarryOut();
    }

    /// <returns>As <see cref="ClusterEntry.MetaSeen"/>.</returns>
    public bool Take(MetaState meta)
    {
        var isToBeFollowed = entry.MetaSeen(meta);
        CarryOut();
        return isToBeFollowed;
    }

    private void Save(BootstrapRecord record)
    {
        try
        {
            directory.SaveBootstrap(record);
        }
        catch (Exception failure) when (ResourceShortage.IsCauseOf(failure))
        {
            _unsaved = record;
            log.Error("The cluster's record is not saved yet, and is tried again: {0}", ResourceShortage.Describe(failure));
            return;
        }

        _unsaved = null;
        entry.Persisted(record);
    }

    private void CarryOut()
    {
        while (_unsaved is null && entry.TryNextEffect(out var effect))
        {
            switch (effect)
            {
                case PersistBootstrap persist:
                    Save(persist.Record);
                    break;
                case SendBootstrap send:
                    peers.Tell(send.To, new PeerMessage(send.To, PeerMessageKind.Bootstrap, BootstrapCodec.Encode(send.Record)));
                    break;
                case Bootstrapped { Record: var record }:
                    log.Info("Cluster {0} with the meta group on {1}", record.Cluster, string.Join(", ", record.Members.Select(m => m.Name)));
                    entered(record);
                    break;
                case ClusterIsThere there:
                    log.Info("{0} is of cluster {1}, and the data directory here is empty: this node waits to be taken in as a new one", there.Member, there.Cluster);
                    break;
                case RefuseBootstrap refuse:
                    log.Error("This node cannot go on as it is set up: {0}", refuse.Reason);
                    break;
                case DistrustPeer distrust:
                    log.Warning("A node that says it is one of the cluster's first nodes is not taken for it: {0}", distrust.Reason);
                    break;
                case NodeIsCopied copy:
                    log.Error("{0}", copy.Reason);
                    copied();
                    break;
                case ProgramIsOutdated outdated:
                    log.Error("{0}", outdated.Reason);
                    break;
                case NodeIsDrained drained:
                    log.Warning("{0}", drained.Reason);
                    break;
                default:
                    throw new InvalidOperationException($"no case for {effect.GetType().Name}");
            }
        }
    }
}
