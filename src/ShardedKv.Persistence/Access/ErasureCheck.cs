using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Access;

/// <summary>Recognizes an actor that has outlived the erasure of its persistence ID.</summary>
internal static class ErasureCheck
{
    /// <summary>It reads only in the rare case that an actor is ahead of the journal.</summary>
    /// <param name="head">The highest stored sequence number, if any.</param>
    /// <param name="known">The highest that the actor knows of.</param>
    /// <returns>Null if the actor may go on.</returns>
    public static async ValueTask<KvPersistenceException?> RefusalAsync(
        StoreCalls store, EntityKeys entity, long? head, long known) =>
        (head ?? 0) < known && await store.GetAsync(entity.ErasedAt(known)).ConfigureAwait(false) is not null
            ? new($"Nothing was changed, because '{entity.Id}' was erased after its actor had started. Stop the actor.")
            : null;
}
