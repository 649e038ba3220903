using System.Diagnostics;
using Akka.Event;
using ShardedKv.Backups;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Actors.Nodes;

/// <summary>Finds the collections with global indexes, which stored data and backups can have, and migrates them.
/// </summary>
/// <remarks>A restore can bring such a collection at any time, so the search never ends. After a crash, the layout in
/// the definition and <see cref="Unfinished"/> tell what is left to do.</remarks>
internal sealed class CollectionMigration(IKvStore store, IBackupCluster cluster, ILoggingAdapter log)
{
    /// <summary>A failed migration has read many values, so the pause after it is this many times as long as it took.
    /// </summary>
    private const int PauseFactor = 20;

    private static readonly TimeSpan FailurePauseMin = TimeSpan.FromMinutes(1);

    /// <summary>The pause between two searches grows with the number of definitions that they read.</summary>
    private static readonly TimeSpan PausePerCollection = TimeSpan.FromMilliseconds(100);

    private readonly KvStore _store = KvStore.Of(store);
    private readonly Stopwatch _sinceSearch = Stopwatch.StartNew();
    private TimeSpan _pause;
    private long _restoredRows;

    /// <summary>Holds the name of the collection that is being migrated. Its global entries are deleted last, when its
    /// definition no longer shows that work is left.</summary>
    public static Key Unfinished { get; } = Key.Of(CollectionKeys.Space(".mg"u8));

    /// <returns>The names of the collections to migrate now. The search wakes no idle group unless it finds one.
    /// </returns>
    public async Task<List<Key>> FindDueAsync()
    {
        if (_sinceSearch.Elapsed < _pause)
        {
            return [];
        }

        var (due, collections) = await CollectionChanges.FindUnmigratedAsync(store).ConfigureAwait(false);
        if (await store.AskAsync(new Get(Unfinished) { Tier = ReadTier.Eventual }).ConfigureAwait(false) is Found name)
        {
            due = [.. due.Prepend(Key.Of(name.Value)).Distinct()];
        }

        _sinceSearch.Restart();
        _pause = due.Count == 0 ? collections * PausePerCollection : TimeSpan.Zero;
        return due.Count == 0 || await IsRestoringAsync().ConfigureAwait(false) ? [] : due;
    }

    public async Task RunAsync(List<Key> names, CancellationToken cancellation)
    {
        foreach (var name in names)
        {
            var collection = new CollectionStore(store, new(name));
            var shown = QuotedText.Excerpt(collection.Name);
            log.Info("Migrating the collection {0} to local indexes, which rewrites each of its values", shown);
            await WriteAsync(new Put(Unfinished, name.Memory)).ConfigureAwait(false);
            try
            {
                await new CollectionChanges(collection).MigrateAsync(cancellation).ConfigureAwait(false);
                log.Info("Migrated the collection {0} to local indexes", shown);
            }
            catch (KvValueException)
            {
                _pause = FailurePauseMin + (PauseFactor * _sinceSearch.Elapsed);
                log.Warning("Cannot migrate the collection {0}. 'skv collections' shows why.", shown);
            }

            await WriteAsync(new Delete(Unfinished)).ConfigureAwait(false);
        }

        ValueTask<KvReply> WriteAsync(KvWrite write) =>
            _store.SendAsync(new Transaction([], [write], []), cancellation);
    }

    /// <summary>Whether a restore has written rows since the last call. Not every restore holds the cluster, and a
    /// migration would miss the values that have yet to arrive.</summary>
    private async Task<bool> IsRestoringAsync()
    {
        var (before, rows) = (_restoredRows, 0L);
        foreach (var shard in (await cluster.ConfigurationAsync(default).ConfigureAwait(false)).Shards)
        {
            rows += await cluster.ExportAsync(shard.Shard, null, RowsAsync, default, isSummary: true)
                .ConfigureAwait(false);
        }

        _restoredRows = rows;
        return rows != before;

        static async Task<long> RowsAsync(ExportReader reader, CancellationToken cancellation)
        {
            while (reader.Check.Header is null)
            {
                await reader.MoveNextAsync(cancellation).ConfigureAwait(false);
            }

            return reader.Check.Header.Restored?.Rows ?? 0;
        }
    }
}
