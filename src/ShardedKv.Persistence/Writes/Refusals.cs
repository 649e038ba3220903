using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;

namespace ShardedKv.Persistence.Writes;

/// <summary>Words the reasons for which a shard refuses to change an entity.</summary>
internal static class Refusals
{
    public static KvPersistenceException Of(PreparedWrite write, EntityRefusal refusal) => refusal switch
    {
        // An actor that found no entity cannot tell an import from another actor.
        { Cause: RefusalCause.Fenced } when refusal.Highest is null || write.Write.Fence is not { Highest: null } =>
            Fenced(write.Entity.Id),
        { Cause: RefusalCause.Fenced or RefusalCause.Behind } => new(
            $"{write.Name} was not stored, because another writer has stored events up to {refusal.Highest}. Only one "
            + "actor may use a persistence ID at a time."),
        { Cause: RefusalCause.BlobMissing } =>
            new($"{write.Name} was not stored, because its upload has expired before it was committed."),
        { Cause: RefusalCause.ReplacesBlob } => Contended(write.Entity.Id),
        { Cause: var cause } => KvPersistenceException.Of($"Cannot store {write}", Rejections.Of(cause switch
        {
            RefusalCause.KeyTooLong => RejectReason.KeyBounds,
            RefusalCause.ValueTooLong => RejectReason.ValueBounds,
            _ => RejectReason.Malformed,
        })),
    };

    public static KvPersistenceException Fenced(string id) => new(
        $"Nothing was changed, because '{id}' was erased, imported or restored after its actor had started. The "
        + "actor has to recover again.");

    public static KvPersistenceException Held(string id) => new(
        $"'{id}' cannot be used, because it is being erased, imported or restored. If that was interrupted, run it again.");

    public static KvPersistenceException Contended(string id) =>
        new($"Cannot change the snapshots of '{id}', because another process keeps changing them.");
}
