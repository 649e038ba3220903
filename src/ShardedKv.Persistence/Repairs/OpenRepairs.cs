using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Repairs;

/// <summary>Lists the entities that a repair holds, so that health can tell of one that was interrupted.</summary>
/// <remarks>A note is written before its hold and deleted after it. Only the entity's head says whether it is held.
/// </remarks>
internal static class OpenRepairs
{
    /// <summary>A listing looks at no more notes than this.</summary>
    private const int ListedMax = 100;

    public static Task NoteAsync(StoreCalls store, IndexKeys keys, EntityKeys entity) =>
        store.CommitAsync([], [new Put(keys.Repairing(entity.IdBytes.Span), default)]);

    /// <summary>Deletes the note, unless another repair holds the entity by now.</summary>
    public static async Task ForgetAsync(StoreCalls store, IndexKeys keys, EntityKeys entity)
    {
        var note = keys.Repairing(entity.IdBytes.Span);
        if (await store.GetAsync(note).ConfigureAwait(false) is { } found
            && !(await EntityHold.ReadAsync(store, entity).ConfigureAwait(false)).IsHeld)
        {
            await store.CommitAsync([StoreCalls.Unchanged(note, found.Revision)], [new Delete(note)])
                .ConfigureAwait(false);
        }
    }

    /// <summary>The IDs of entities whose repair is running, or was interrupted.</summary>
    public static IAsyncEnumerable<string> HeldAsync(StoreCalls store, JournalKeys keys) =>
        store.PagesAsync(new Scan(keys.Index.AllRepairing) { Content = ScanContent.Keys })
            .SelectMany(rows => rows).Take(ListedMax).Select(row => keys.Index.IdOfRepairing(row.Key))
            .Where(async (id, _) => (await EntityHold.ReadAsync(store, keys.Of(id)).ConfigureAwait(false)).IsHeld);
}
