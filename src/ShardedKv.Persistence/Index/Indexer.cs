using Akka.Event;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Deletions;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Index;

/// <summary>Every process that uses a journal waits for a lock, and keeps the index up to date while it holds it.
/// </summary>
internal static class Indexer
{
    private static readonly TimeSpan IntervalWithoutQueries = TimeSpan.FromMilliseconds(250);

    /// <summary>Completes when it has been cancelled and has released the lock.</summary>
    public static Task RunAsync(StoreCalls store, JournalKeys keys, JournalSettings settings, ILoggingAdapter log) =>
        new JobLoop($"The indexer of the journal '{settings.Name}'", log).RepeatAsync(
            _ => JobLoop.HoldAsync(
                store.Store,
                keys.Index.Lock,
                held => WorkAsync(store.WithoutTimeout with { Cancellation = held }, keys, settings),
                store.Cancellation),
            store.Cancellation);

    /// <summary>Keeps the index up to date during some work that waits for it, unless an application does. So that
    /// work also ends while the application is down.</summary>
    public static async Task StandInDuringAsync(StoreCalls store, JournalKeys keys, Func<Task> work)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(store.Cancellation);
        var standIn = new JobLoop($"The indexer of the journal '{keys.Name}'", NoLogger.Instance).RepeatAsync(
            _ => JobLoop.HoldAsync(store.Store, keys.Index.Lock, IndexAsync, end.Token), end.Token);
        try
        {
            await work().ConfigureAwait(false);
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            await standIn.ConfigureAwait(false);
        }

        Task IndexAsync(CancellationToken held)
        {
            var calls = store.WithoutTimeout with { Cancellation = held };
            return IndexWriter.RunAsync(calls, keys, new(calls, keys.Index, TimeSpan.Zero, TimeSpan.Zero));
        }
    }

    private static async Task WorkAsync(StoreCalls store, JournalKeys keys, JournalSettings settings)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(store.Cancellation);
        store = store with { Cancellation = end.Token };
        var pace = new IndexPace(store, keys.Index, settings.IndexInterval, IntervalWithoutQueries);
        var first = await Task.WhenAny(
            IndexWriter.RunAsync(store, keys, pace),
            pace.ListenAsync(),
            KeptEventSweeper.RunAsync(store, keys, settings.IndexCleaningInterval),
            IndexCleaner.RunAsync(store, keys, settings.IndexCleaningInterval)).ConfigureAwait(false);
        await end.CancelAsync().ConfigureAwait(false);
        await first.ConfigureAwait(false);
    }
}
