using Akka.Event;
using ShardedKv.Actors.Peers;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Failures;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Storage;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Nodes;

/// <summary>Does what a <see cref="ClusterEntry"/> decides: keeps the cluster's record, tells other nodes of it, and tells the operator what is wrong.</summary>
/// <param name="entered">The node belongs to the cluster of this record, durably. Once.</param>
/// <param name="copied">As <see cref="NodeIsCopied"/>.</param>
/// <param name="yielded">As <see cref="ClusterYields"/>.</param>
internal sealed class EntryWork(
    ClusterEntry entry, DataDirectory directory, PeerTable peers, ILoggingAdapter log, Action<BootstrapRecord> entered,
    Action copied, Action yielded)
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
        entry.PeerSeen(new NodeHello(peer.Record(), peer.Cluster) { RestoresOnStart = peer.RestoresOnStart });
        if (peer.YieldedTo is { } established)
        {
            entry.PeerYielded(peer.Cluster, established);
        }

        CarryOut();
    }

    public void Take(OtherClusterFound found, long timeOfDay)
    {
        entry.Discovered(found.Cluster, timeOfDay);
        CarryOut();
    }

    public void StopListening()
    {
        entry.StopListening();
        CarryOut();
    }

    /// <returns>As <see cref="ClusterEntry.Called"/>.</returns>
    public bool Take(ClusterCall call, long timeOfDay)
    {
        var joins = entry.Called(call, timeOfDay);
        CarryOut();
        return joins;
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
            log.Error(
                "Cannot save the bootstrap record; the node will try again: {0}", ResourceShortage.Describe(failure));
            return;
        }

        _unsaved = null;
        entry.Persisted(record);
    }

    private void Mark(ClusterId established)
    {
        try
        {
            YieldedMark.Write(directory.Path, established);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Error("Cannot record that this node must not serve after a restart: {0}", failure.Message);
        }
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
                    log.Info(
                        "This node belongs to cluster {0}, whose meta group started on {1}",
                        record.Cluster, string.Join(", ", record.Members.Select(m => m.Name)));
                    entered(record);
                    break;
                case ClusterIsThere there:
                    log.Info(
                        "{0} already belongs to cluster {1}, and this node's data directory is empty: "
                        + "waiting to be admitted as a new node",
                        there.Member, there.Cluster);
                    break;
                case RefuseBootstrap refuse:
                    log.Error("This node cannot continue with its current setup: {0}", refuse.Reason);
                    break;
                case DistrustPeer distrust:
                    log.Warning(
                        "Ignoring a node that claims to be one of the cluster's bootstrap nodes: {0}", distrust.Reason);
                    break;
                case NodeIsCopied copy:
                    log.Error("{0}", copy.Reason);
                    copied();
                    break;
                case ClusterYields yields:
                    log.Error("{0}", yields.Reason);
                    yielded();
                    Mark(yields.To);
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
