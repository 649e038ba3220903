using ShardedKv.Core.Collections;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Backups;

/// <summary>Ends a restore that has mixed instants, so that lookups are right as soon as it returns.</summary>
internal static class RestoredCollections
{
    /// <exception cref="BackupException">The store has failed.</exception>
    public static async Task MendAsync(IKvStore store, CancellationToken cancellation)
    {
        try
        {
            // The nodes finish the work if this process is stopped.
            await KvStore.Of(store).SendAsync(CollectionMending.Request, cancellation).ConfigureAwait(false);
            await foreach (var (collection, _) in CollectionChanges.AllAsync(store, cancellation).ConfigureAwait(false))
            {
                await new CollectionMending(collection).RunAsync(isRepeated: false, cancellation).ConfigureAwait(false);
            }
        }
        catch (KvException failure)
        {
            throw new BackupException(
                failure.Reply is Rejected ? BackupFailure.Refused : BackupFailure.Unavailable,
                "the keys are restored, but the collections' indexes could not be mended. Run the same command again. "
                + failure.Message);
        }
    }
}
