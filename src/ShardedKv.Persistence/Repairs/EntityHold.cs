using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Writes;

namespace ShardedKv.Persistence.Repairs;

/// <summary>An entity as a repair has read it, and after <see cref="TakeAsync"/>, as the repair has it to itself.
/// </summary>
/// <remarks>The hold is a life that no actor gets. So the old actor is fenced, and a new one waits with its recovery.
/// It outlasts an interruption, because half of a repair is a state that never existed. A later repair takes it over,
/// which fences the earlier one. Below the feature level of lives, nothing is held.</remarks>
/// <param name="Head">Null if the entity does not exist.</param>
/// <param name="SeenAt">The shard's revision when the head was read.</param>
internal sealed record EntityHold(EntityKeys Entity, EntityHead? Head, Revision SeenAt)
{
    public bool IsHeld => Head is { IsHeld: true };

    /// <summary>For the repair's deletions.</summary>
    public EntityFence? Fence => Head is { IsHeld: true, Life: var life } ? new(life, SeenAt, null) : null;

    /// <summary>For the repair's writes.</summary>
    public Author Author => IsHeld ? new(Head!.Value.Life, Ends: Head.Value.Life) : new(0, Ends: 0);

    public static async Task<EntityHold> ReadAsync(StoreCalls store, EntityKeys entity)
    {
        var (state, _) = await store.RecoverAsync(entity, new(entity.IdBytes, From: 1, To: 0, null)).ConfigureAwait(false);
        return new(entity, state.Head, state.SeenAt);
    }

    /// <summary>Follow it with <see cref="RepairNews.AnnounceAsync"/>.</summary>
    /// <param name="mustBeUnchanged">Whether it fails if events were added since it was read. It then also creates an
    /// entity that does not exist.</param>
    /// <returns>Null if somebody else has changed the entity.</returns>
    public async Task<EntityHold?> TakeAsync(StoreCalls store, IndexKeys keys, EntityWriter writer, bool mustBeUnchanged)
    {
        if (!store.Level.HasLives || (Head is null && !mustBeUnchanged))
        {
            return this;
        }

        var author = new Author(Random.Shared.NextInt64(EntityHead.HeldMin, long.MaxValue), Ends: Head?.Life ?? 0);
        var highest = Head?.Highest ?? 0;
        var write = mustBeUnchanged
            ? PreparedWrite.Of(EntityChange.Highest, Entity, new(highest, default), author, highest)
            : PreparedWrite.Of(EntityChange.Life, Entity, null, author, 0);
        await OpenRepairs.NoteAsync(store, keys, Entity).ConfigureAwait(false);
        var refusal = await writer.WriteAsync(write).ConfigureAwait(false);
        if (refusal is null && await ReadAsync(store, Entity).ConfigureAwait(false) is var held
            && held.Head?.Life == author.Life)
        {
            return held;
        }

        await OpenRepairs.ForgetAsync(store, keys, Entity).ConfigureAwait(false);
        return refusal is { Cause: not (RefusalCause.Fenced or RefusalCause.Behind) } other
            ? throw Refusals.Of(write, other)
            : null;
    }

    /// <summary>The write that ends the hold, and lets actors recover.</summary>
    /// <param name="highest">The highest sequence number that the entity is to have.</param>
    /// <param name="known">The one that it has.</param>
    public PreparedWrite End(StoreCalls store, long highest, long known) => PreparedWrite.Of(
        EntityChange.Highest, Entity, new(highest, default), Author with { Life = store.Level.NewLife() }, known);
}
