using Akka.Event;
using ShardedKv.Actors.Nodes;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;

namespace ShardedKv.Actors.Backups;

/// <summary>The restore point that a single temporary host takes when it stops, because its disk goes with it.
/// </summary>
internal sealed class LastPoint(ShardedKvExtension node, NodeCondition condition, ILoggingAdapter log)
{
    /// <summary>Called after the application has stopped, and before the node does. It never throws.</summary>
    public async Task TakeAsync()
    {
        if (node.Settings is not { IsTemporary: true, Backup: not null } || node.Ended.IsCompleted
            || condition.Access.State is not { Configurations.IsEmpty: false, Origin.IsRestoring: false } meta
            || meta.Placements[MetaState.MetaGroup].Replicas.Any(replica => replica.Node != node.Settings.Node))
        {
            return;
        }

        using var patience = new CancellationTokenSource(node.Settings.HandOverMax);
        try
        {
            var point = await node.BackupWork.BackUpAsync(new BackupOptions(), patience.Token).ConfigureAwait(false);
            log.Warning("No other node can take this temporary node's data, so it is in restore point {0}", point.Id);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            log.Error(
                "This temporary node stops without a last restore point, so only its disk has its last writes: {0}",
                patience.IsCancellationRequested ? "sharded-kv.node.hand-over-max was too short" : failure.Message);
        }
    }
}
