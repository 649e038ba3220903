using Akka.Event;
using ShardedKv.Core.Operations;

namespace ShardedKv.Actors.Backups;

/// <summary>The restore point that temporary hosts take when they stop, because their disks go with them.</summary>
internal sealed class LastPoint(ShardedKvExtension node, ILoggingAdapter log)
{
    /// <summary>Makes one attempt, which ends with the node at the latest.</summary>
    /// <returns>False if it has failed, which is logged.</returns>
    public async Task<bool> TakeAsync()
    {
        using var ended = new CancellationTokenSource();
        var taking = node.BackupWork.BackUpAsync(new BackupOptions(), ended.Token);
        if (await Task.WhenAny(taking, node.Ended).ConfigureAwait(false) != taking)
        {
            await ended.CancelAsync().ConfigureAwait(false);
        }

        try
        {
            var point = await taking.ConfigureAwait(false);
            log.Warning("No other node can take this temporary node's data, so it is in restore point {0}", point.Id);
            return true;
        }
        catch (Exception failure)
        {
            log.Error(
                "The last restore point has failed, so only the disks may have the last writes: {0}",
                ended.IsCancellationRequested ? "this node could not wait for it any longer" : failure.Message);
            return false;
        }
    }
}
