using Akka.Event;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Index;

/// <summary>Every process that uses a journal waits for a lock, and keeps the index up to date while it holds it.
/// </summary>
internal static class Indexer
{
    /// <summary>When the holder crashes, live queries by tag wait about this long.</summary>
    private static readonly TimeSpan LockLifetime = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan IntervalWithoutQueries = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RestartPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan FailurePause = TimeSpan.FromSeconds(5);

    /// <summary>Completes when it has been cancelled and has released the lock.</summary>
    public static async Task RunAsync(StoreCalls store, JournalKeys keys, JournalSettings settings, ILoggingAdapter log)
    {
        while (!store.Cancellation.IsCancellationRequested)
        {
            var pause = RestartPause;
            try
            {
                var held = await store.Store.LockAsync(keys.Index.Lock, LockLifetime, store.Cancellation).ConfigureAwait(false);
                await using (held.ConfigureAwait(false))
                {
                    log.Debug("This process now updates the index of the journal '{0}'.", settings.Name);
                    await WorkAsync(store.WithoutTimeout, keys, settings, held.Lost).ConfigureAwait(false);
                }
            }
            catch (Exception end) when (end is OperationCanceledException or IndexTakenOverException)
            {
                log.Debug("This process has stopped updating the index of the journal '{0}'.", settings.Name);
            }
            catch (LockException refused) when (refused.Reply is ReadOnly { NodeRefusesWrites: true })
            {
                // Another process updates the index, unless a recovery makes this node a voter.
                pause = FailurePause;
            }
            catch (Exception failure)
            {
                log.Warning(failure, "Cannot update the index of the journal '{0}'. Trying again.", settings.Name);
                pause = FailurePause;
            }

            await Task.Delay(pause, store.Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task WorkAsync(StoreCalls store, JournalKeys keys, JournalSettings settings, CancellationToken lost)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(store.Cancellation, lost);
        store = store with { Cancellation = end.Token };
        var pace = new IndexPace(store, keys.Index, settings.IndexInterval, IntervalWithoutQueries);
        var first = await Task.WhenAny(
            IndexWriter.RunAsync(store, keys, pace),
            pace.ListenAsync(),
            IndexCleaner.RunAsync(store, keys, settings.IndexCleaningInterval)).ConfigureAwait(false);
        await end.CancelAsync().ConfigureAwait(false);
        await first.ConfigureAwait(false);
    }
}
