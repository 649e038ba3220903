using System.Collections.Immutable;
using System.Diagnostics;
using Google.Protobuf;
using ShardedKv.Core.Entities;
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

    /// <summary>The highest offset that a read model may have missed, because its pointer has left a list.</summary>
    /// <param name="beganAt">See <see cref="ProjectionRow.BeganAt"/>.</param>
    public static async Task<long> RemovedAsync(StoreCalls store, IndexKeys keys, NumberedKeys list, long beganAt)
    {
        var marks = await store.GetManyAsync([keys.Removed(list, byErasure: false), keys.Removed(list, byErasure: true)])
            .ConfigureAwait(false);
        return Math.Max(OffsetIn(marks[0]), marks[1]?.Revision.Value > beganAt ? OffsetIn(marks[1]) : 0);

        static long OffsetIn(Found? mark) => mark is null ? 0 : JournalKeys.NumberOf(mark.Value.Span);
    }

    /// <summary>Removes pointers from pages. It compares them, so that it cannot undo another process's removal.
    /// </summary>
    /// <param name="isErased">Whether the events of a pointer that is gone were erased, and not deleted.</param>
    public static async Task RemoveAsync(
        StoreCalls store,
        IndexKeys keys,
        IEnumerable<ScannedRow> rows,
        Func<RowPointer, bool> isGone,
        Func<RowPointer, bool> isErased)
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
                foreach (var gone in pointers.Where(one => one.Count > 0 && isGone(one)).GroupBy(isErased))
                {
                    removed[keys.Removed(NumberedKeys.Around(row.Key), gone.Key)] = gone.Last().LastOffset;
                }
            }
        }

        // The marks come first, so that a projection that misses a pointer always finds one.
        await Task.WhenAll(removed.Select(mark => store.RaiseAsync(mark.Key, mark.Value))).ConfigureAwait(false);
        if (writes.Count > 0 && !await store.CommitAsync(comparisons, writes).ConfigureAwait(false))
        {
            var found = await store.GetManyAsync([.. writes.Select(write => write.Key)]).ConfigureAwait(false);
            var again = writes.Zip(found).Where(page => page.Second is not null)
                .Select(page => new ScannedRow(page.First.Key, page.Second!.Revision, page.Second.Value));
            await RemoveAsync(store, keys, again, isGone, isErased).ConfigureAwait(false);
        }
    }

    private static async Task CleanAsync(StoreCalls store, JournalKeys keys, ImmutableArray<ScannedRow> rows)
    {
        var pages = rows.Select(row => IndexPage.Parser.ParseFrom(row.Value.Span));
        var deletedTo = new Dictionary<string, long>();
        var ids = pages.SelectMany(page => page.Pointers).Select(pointer => pointer.PersistenceId).Distinct();
        foreach (var some in ids.Select(keys.Of).Chunk(GetMany.MomentKeysMax / 2))
        {
            var found = await store.GetManyAsync([.. some.SelectMany(one => (Key[])[one.DeletedTo, one.Head])])
                .ConfigureAwait(false);
            foreach (var (entity, pair) in some.Zip(found.Chunk(2)))
            {
                // An erasure removes its own pointers.
                var isHeld = pair[1] is { } head && EntityHead.Decode(head.Value.Span) is { IsHeld: true };
                deletedTo[entity.Id] = pair[0] is { } mark && !isHeld ? JournalKeys.NumberOf(mark.Value.Span) : 0;
            }
        }

        await RemoveAsync(store, keys.Index, rows, one => one.LastSequenceNr <= deletedTo[one.PersistenceId], _ => false)
            .ConfigureAwait(false);
    }
}
