using Akka.Event;
using ShardedKv.Core.Operations;

namespace ShardedKv.Actors.Backups;

/// <summary>The restore point that a single temporary host takes when it stops, because its disk goes with it.
/// </summary>
internal sealed class LastPoint(ShardedKvExtension node, ILoggingAdapter log)
{
    /// <returns>False if it has failed, which is logged.</returns>
    public async Task<bool> TakeAsync()
    {
        using var patience = new CancellationTokenSource(node.Settings.HandOverMax);
        try
        {
            var point = await node.BackupWork.BackUpAsync(new BackupOptions(), patience.Token).ConfigureAwait(false);
            log.Warning("No other node can take this temporary node's data, so it is in restore point {0}", point.Id);
            return true;
        }
        catch (Exception failure)
        {
            log.Error(
                "This temporary node stops without a last restore point, so only its disk has its last writes: {0}",
                patience.IsCancellationRequested ? "sharded-kv.node.hand-over-max was too short" : failure.Message);
            return false;
        }
    }
}
