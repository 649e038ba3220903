using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;
using ShardedKv.Persistence.Repairs;
using ShardedKv.Persistence.Writes;
using static ShardedKv.Node.Data.DataCall;

namespace ShardedKv.Node.Data;

/// <summary>Plans and carries out the erasure of one entity, by itself or as the first half of a replacement.</summary>
/// <param name="Revision">That of the entity's head, or 0 if it has none.</param>
internal sealed record EntityErasure(DataCall Call, JournalKeys Keys, EntityHold Seen, long Revision)
{
    private EntityKeys Entity => Seen.Entity;

    public string Named => $"{Quoted(Entity.Id)} in the journal '{Keys.Name}'";

    /// <summary>What a plan says about the entity's actor.</summary>
    public string AboutActor => Call.Store.Level.HasLives
        ? "A running actor is restarted, and its messages wait meanwhile. "
        : "Stop its actor first, because the cluster's feature level is too low to fence it. ";

    /// <summary>Reads the entity, and ends the call if it has changed since the plan that the caller names.</summary>
    public static async Task<EntityErasure> ReadAsync(DataCall call, JournalKeys keys, string id)
    {
        var entity = keys.Of(id);
        var seen = await EntityHold.ReadAsync(call.Store, entity).ConfigureAwait(false);
        var head = await call.Store.GetAsync(entity.Head).ConfigureAwait(false);
        var read = new EntityErasure(call, keys, seen, head?.Revision.Value ?? 0);
        return (call.NumberOf(QueryNames.Revision) ?? read.Revision) == read.Revision ? read : throw read.Changed();
    }

    public static async Task<RepairDocument> RunAsync(DataCall call)
    {
        var (keys, id) = ((await call.JournalAsync().ConfigureAwait(false)).Keys, call[QueryNames.Id]!);
        var erasure = await ReadAsync(call, keys, id).ConfigureAwait(false);
        var lacks = $"The journal '{keys.Name}' has no persistence ID {Quoted(id)}.";
        call.Confirm(
            await erasure.StoredAsync().ConfigureAwait(false) is { } stored
                ? $"This erases {Quoted(id)} from the journal '{keys.Name}' for good: {stored}. {erasure.AboutActor}"
                    + "Read models, reminders and earlier backups keep what they have of it."
                : $"{lacks} Go on only to finish an erasure that was interrupted.",
            erasure.Revision);
        var hold = erasure.Seen.Head is null ? erasure.Seen : await erasure.HoldAsync(forGood: true).ConfigureAwait(false);
        await erasure.EraseAsync(hold, keepsHold: false).ConfigureAwait(false);

        // A script must not take a mistyped ID for an erased one.
        return hold.Head is null
            ? throw Missing($"{lacks} If an earlier erasure of it was interrupted, that is now complete.")
            : new() { Message = $"The journal '{keys.Name}' no longer has anything of {Quoted(id)}." };
    }

    /// <returns>Null if the entity does not exist.</returns>
    public async Task<string?> StoredAsync()
    {
        var snapshots = new Scan(Entity.Snapshots.All) { Content = ScanContent.Count };
        var count = (await Call.Store.ExpectAsync<Scanned>(snapshots).ConfigureAwait(false)).Count;
        return Seen.Head is { } head ? $"its events up to number {head.Highest}, and {Counted(count, "snapshot")}" : null;
    }

    /// <param name="forGood">Its events will be erased, so newer ones matter only if the caller has named a revision.
    /// </param>
    public async Task<EntityHold> HoldAsync(bool forGood)
    {
        var mustBeUnchanged = !forGood || Seen.Head is null || Call.NumberOf(QueryNames.Revision) is not null;
        var writer = new EntityWriter(Call.Store, Keys.Partitions.Length);
        return await Seen.TakeAsync(Call.Store, Keys.Index, writer, mustBeUnchanged).ConfigureAwait(false)
            ?? throw Changed();
    }

    public Task EraseAsync(EntityHold hold, bool keepsHold)
    {
        Call.BeginStep("erasing");
        var erasure = new Erasure(Keys, Call.Store, new IndexInterest(Call.Store, Keys.Index)) { KeepsHolds = keepsHold };
        return Indexer.StandInDuringAsync(Call.Store, Keys, () => erasure.RunAsync([hold]));
    }

    private Security.RefusalException Changed() =>
        Refused($"Nothing was changed, because {Named} has changed meanwhile. Look at it again.");
}
