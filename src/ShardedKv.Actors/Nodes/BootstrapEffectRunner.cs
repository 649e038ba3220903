using Akka.Event;
using ShardedKv.Actors.Peers;
using ShardedKv.Core.Failures;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Performs the effects of a <see cref="ClusterEntry"/>: it saves the bootstrap record, sends it to other nodes, and
/// logs problems for the operator.
/// </summary>
internal sealed class BootstrapEffectRunner(DataDirectory directory, PeerTable peers, ILoggingAdapter log)
{
    /// <returns>False if a temporary shortage of resources kept the record from being saved.</returns>
    public bool TrySave(BootstrapRecord record)
    {
        try
        {
            directory.SaveBootstrap(record);
            return true;
        }
        catch (Exception failure) when (ResourceShortage.IsCauseOf(failure))
        {
            log.Error(
                "Cannot save the bootstrap record; the node will try again: {0}", ResourceShortage.Describe(failure));
            return false;
        }
    }

    public void CarryOut(BootstrapEffect effect)
    {
        switch (effect)
        {
            case SendBootstrap send:
                peers.Tell(
                    send.To, new PeerMessage(send.To, PeerMessageKind.Bootstrap, BootstrapCodec.Encode(send.Record)));
                break;
            case Bootstrapped { Record: var record }:
                log.Info(
                    "This node belongs to cluster {0}, whose meta group started on {1}",
                    record.Cluster, string.Join(", ", record.Members.Select(m => m.Name)));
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
