using System.Diagnostics;
using Akka.Event;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Threads;
using ShardedKv.Backups;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Health;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Reports problems with collection indexes in the node's health, repairs the indexes after a recovery or a restore,
/// and has global indexes migrated. A lock lets only one node repair or migrate at a time.
/// </summary>
/// <remarks>Its periodic reads are eventual, so they wake no idle group.</remarks>
internal sealed class CollectionCare(
    IKvStore store, IBackupCluster cluster, NodeCondition condition, ILoggingAdapter log)
{
    private const int NamesMax = 5;
    private const int NotesMax = 1_000;

    /// <summary>
    /// Rechecking a duplicate reads the whole collection, so the pause before the next check is this many times as long
    /// as the last repair took.
    /// </summary>
    private const int PauseFactor = 20;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);

    private readonly CollectionMigration _migration = new(store, cluster, log);
    private readonly Stopwatch _sinceRepair = Stopwatch.StartNew();
    private TimeSpan _pause;
    private bool _hasUncheckedIndexes;

    /// <summary>The findings hold neither IDs nor errors, because users without rights on keys can see them.</summary>
    public static List<HealthFinding> FindingsOf(IEnumerable<(string Collection, CollectionNote Note)> notes) =>
    [
        .. from kind in notes.GroupBy(one => one.Note.Kind)
           let names = kind.Select(one => QuotedText.Excerpt(one.Collection)).Distinct().ToList()
           let listed = string.Join(", ", names.Take(NamesMax))
               + (names.Count > NamesMax ? $" and {names.Count - NamesMax} more" : "")
           select kind.Key switch
           {
               NoteKind.FailedBuild => HealthWords.Finding(
                   "index-build-failing", HealthWords.Warning,
                   $"an index of these collections cannot be built, or cannot read a value: {listed}",
                   "'skv collections' names the value. Correct the value, or run 'skv collection drop-index'."),
               NoteKind.Changed => HealthWords.Finding(
                   "index-changed", HealthWords.Warning,
                   $"a program's lookups fail in these collections, because it has changed an index: {listed}",
                   "'skv collections' names the index. Deploy it under a new name, or run 'skv collection drop-index', "
                   + "after which the program builds it anew."),
               NoteKind.Duplicate => HealthWords.Finding(
                   "index-duplicate", HealthWords.Warning,
                   $"two values share a unique field in these collections: {listed}",
                   "'skv collections' names the values. Change or delete one of them."),
               _ => HealthWords.Finding(
                   "index-unchecked", HealthWords.Warning,
                   $"lookups in these collections may miss values: {listed}",
                   "Wait until the store has migrated them. 'skv collections' shows whether a value prevents that."),
           },
    ];

    /// <param name="ended">Completes when the node has stopped, which ends the loop.</param>
    public async Task RunAsync(Task ended)
    {
        while (!await ended.EndsWithinAsync(CheckInterval).ConfigureAwait(false))
        {
            try
            {
                await CheckAsync().ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                condition.CollectionFindings = [];
                log.Debug("Cannot look after the collections now: {0}", failure.Message);
            }

            try
            {
                await MigrateAsync().ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                log.Debug("Cannot migrate the collections now: {0}", failure.Message);
            }
        }
    }

    internal async Task CheckAsync()
    {
        var notes = await CollectionNotes.FirstAsync(store, NotesMax).ConfigureAwait(false);
        condition.CollectionFindings = FindingsOf(notes);
        _hasUncheckedIndexes = notes.Any(one => one.Note.Kind == NoteKind.Unchecked);
        var duplicates = notes.Where(one => one.Note.Kind == NoteKind.Duplicate && _sinceRepair.Elapsed > _pause)
            .Select(one => one.Collection).ToHashSet();
        if ((duplicates.Count > 0 || await PendingRepairAsync(ReadTier.Eventual).ConfigureAwait(false) is not null)
            && await store.TryLockAsync(CollectionMending.Wanted).ConfigureAwait(false) is { } held)
        {
            await using (held.ConfigureAwait(false))
            {
                _sinceRepair.Restart();
                await RepairAsync(duplicates, held.Lost).ConfigureAwait(false);
                _pause = PauseFactor * _sinceRepair.Elapsed;
            }
        }
    }

    /// <summary>Only the meta group's leader searches for work, because that reads all definitions.</summary>
    /// <remarks>Indexes that may miss values do not wait for the feature level.</remarks>
    private async Task MigrateAsync()
    {
        if (condition is { LeadsMetaGroup: true, Access.State: { Origin.IsRestoring: false } meta }
            && (meta.FeatureLevel >= FeatureLevels.Migrations || _hasUncheckedIndexes)
            && await _migration.FindDueAsync().ConfigureAwait(false) is { Count: > 0 } due
            && await store.TryLockAsync(CollectionMending.Wanted).ConfigureAwait(false) is { } held)
        {
            await using (held.ConfigureAwait(false))
            {
                // A pending repair comes first, because it notes which indexes may lack values.
                await RepairAsync([], held.Lost).ConfigureAwait(false);
                await _migration.RunAsync(due, held.Lost).ConfigureAwait(false);
            }
        }
    }

    private async Task RepairAsync(HashSet<string> duplicates, CancellationToken cancellation)
    {
        var done = await PendingRepairAsync(ReadTier.Linearizable).ConfigureAwait(false);
        await foreach (var (collection, _) in CollectionChanges.AllAsync(store, cancellation).ConfigureAwait(false))
        {
            if ((done is not null || duplicates.Contains(collection.Name))
                && await new CollectionMending(collection).RunAsync(isRepeated: done is null, cancellation)
                    .ConfigureAwait(false) is > 0 and var mended)
            {
                log.Warning(
                    "Mended {0} index entries of the collection {1}", mended, QuotedText.Excerpt(collection.Name));
            }
        }

        if (done is not null)
        {
            await store.AskAsync(done, null, cancellation).ConfigureAwait(false);
        }
    }

    /// <returns>The transaction that marks the pending repair as done, or null if no repair is pending.</returns>
    private async Task<Transaction?> PendingRepairAsync(ReadTier tier)
    {
        if (await store.AskAsync(new Get(CollectionMending.Wanted) { Tier = tier }).ConfigureAwait(false)
            is Found wanted)
        {
            var unchanged = new Compare(CollectionMending.Wanted, new IfRevision(wanted.Revision));
            return new([unchanged], [new Delete(CollectionMending.Wanted)], []);
        }

        if (condition.Access.State is not { Recovery: { ShardsAtRisk.IsEmpty: false } recovery } meta)
        {
            return null;
        }

        var done = CollectionMending.DoneAfter(meta.Cluster.Value, recovery.Number);
        var any = new Scan(CollectionKeys.AllDefinitions) { Content = ScanContent.Keys, Limit = 1, Tier = tier };
        return await store.AskAsync(new Get(done) { Tier = tier }).ConfigureAwait(false) is NotFound
            && await store.AskAsync(any).ConfigureAwait(false) is Scanned { Rows.IsEmpty: false }
                ? new([], [new Put(done, default)], [])
                : null;
    }
}
