using System.Collections.Immutable;
using System.Diagnostics;
using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Index;

/// <summary>Removes the pointers to deleted events from the index. Queries skip them anyway, but they take space and
/// show persistence IDs and tags.</summary>
internal static class IndexCleaner
{
    public const int PagesAtOnce = 32;

    /// <summary>After each step it rests this many times as long, to leave the store to its clients.</summary>
    private const int RestFactor = 9;

    /// <summary>Runs until it is cancelled or fails.</summary>
    public static async Task RunAsync(StoreCalls store, JournalKeys keys, TimeSpan interval)
    {
        while (true)
        {
            await Task.Delay(interval, store.Cancellation).ConfigureAwait(false);
            var marks = await store.GetManyAsync([.. keys.Partitions.Select(partition => partition.LastDeletion)])
                .ConfigureAwait(false);
            var deletions = marks.Sum(mark => mark?.Revision.Value ?? 0);
            var cleaned = await store.GetAsync(keys.Index.Cleaned).ConfigureAwait(false);
            if (deletions == (cleaned is null ? 0 : JournalKeys.NumberOf(cleaned.Value.Span)))
            {
                continue;
            }

            // The deleted events may not have reached the index yet.
            await IndexProgress.CurrentAsync(store, keys).ConfigureAwait(false);
            var began = Stopwatch.GetTimestamp();
            await foreach (var pages in store.PagesAsync(new Scan(keys.Index.EventPages) { Limit = PagesAtOnce }).ConfigureAwait(false))
            {
                await CleanAsync(store, keys, pages).ConfigureAwait(false);
                await Task.Delay(Stopwatch.GetElapsedTime(began) * RestFactor, store.Cancellation).ConfigureAwait(false);
                began = Stopwatch.GetTimestamp();
            }

            byte[] value = [.. HasUnmarkedRemovals(cleaned) ? [] : new byte[1], .. JournalKeys.BytesOf(deletions)];
            await store.CommitAsync([], [new Put(keys.Index.Cleaned, value)]).ConfigureAwait(false);
        }
    }

    /// <summary>Whether pointers were removed without a mark in the lists that had them. The stored value then has only
    /// its number, and no byte in front of it.</summary>
    /// <param name="cleaned">The value of <see cref="IndexKeys.Cleaned"/>.</param>
    public static bool HasUnmarkedRemovals(Found? cleaned) => cleaned?.Value.Length == sizeof(long);

    /// <summary>Removes pointers from pages. It compares them, so that it cannot undo another process's removal.
    /// </summary>
    public static async Task RemoveAsync(
        StoreCalls store, IndexKeys keys, IEnumerable<ScannedRow> rows, Func<RowPointer, bool> isGone)
    {
        var (comparisons, writes) = (new List<Compare>(), new List<KvRequest>());
        var removed = new Dictionary<Key, long>();
        foreach (var row in rows)
        {
            var pointers = IndexPage.Parser.ParseFrom(row.Value.Span).Pointers;
            var kept = new IndexPage { Pointers = { pointers.Where(pointer => !isGone(pointer)) } };
            if (kept.Pointers.Count < pointers.Count)
            {
                comparisons.Add(StoreCalls.Unchanged(row.Key, row.Revision));
                writes.Add(kept.Pointers.Count == 0 ? new Delete(row.Key) : new Put(row.Key, kept.ToByteArray()));
                if (keys.EventPages.Contains(row.Key))
                {
                    removed[keys.Removed(NumberedKeys.Around(row.Key))] = pointers.Last(isGone).LastOffset;
                }
            }
        }

        // The marks come first, so that a projection that misses a pointer always finds one.
        await Task.WhenAll(removed.Select(mark => RaiseAsync(store, mark.Key, mark.Value))).ConfigureAwait(false);
        if (writes.Count > 0 && !await store.CommitAsync(comparisons, writes).ConfigureAwait(false))
        {
            var found = await store.GetManyAsync([.. writes.Select(write => write.Key)]).ConfigureAwait(false);
            var again = writes.Zip(found).Where(page => page.Second is not null)
                .Select(page => new ScannedRow(page.First.Key, page.Second!.Revision, page.Second.Value));
            await RemoveAsync(store, keys, again, isGone).ConfigureAwait(false);
        }
    }

    private static async Task RaiseAsync(StoreCalls store, Key key, long number)
    {
        while (await store.GetAsync(key).ConfigureAwait(false) is var found
            && (found is null || JournalKeys.NumberOf(found.Value.Span) < number))
        {
            Put[] raise = [new(key, JournalKeys.BytesOf(number))];
            await store.CommitAsync([StoreCalls.Unchanged(key, found?.Revision)], raise).ConfigureAwait(false);
        }
    }

    private static async Task CleanAsync(StoreCalls store, JournalKeys keys, ImmutableArray<ScannedRow> rows)
    {
        var pages = rows.Select(row => IndexPage.Parser.ParseFrom(row.Value.Span));
        var deletedTo = new Dictionary<string, long>();
        var ids = pages.SelectMany(page => page.Pointers).Select(pointer => pointer.PersistenceId).Distinct();
        foreach (var some in ids.Chunk(GetMany.MomentKeysMax))
        {
            var found = await store.GetManyAsync([.. some.Select(id => keys.Of(id).DeletedTo)]).ConfigureAwait(false);
            foreach (var (id, mark) in some.Zip(found))
            {
                deletedTo[id] = mark is null ? 0 : JournalKeys.NumberOf(mark.Value.Span);
            }
        }

        await RemoveAsync(store, keys.Index, rows, one => one.LastSequenceNr <= deletedTo[one.PersistenceId])
            .ConfigureAwait(false);
    }
}
