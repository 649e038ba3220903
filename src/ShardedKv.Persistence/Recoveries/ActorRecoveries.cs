using System.Runtime.CompilerServices;
using Akka.Actor;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Core.Entities;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Recoveries;

/// <summary>Joins the steps in which Akka.NET recovers an actor into one request, and remembers each actor's fence for
/// as long as the actor exists. The class is thread-safe.</summary>
/// <remarks>Akka.NET asks the snapshot store first, and then the journal. The snapshot store's request also brings the
/// head and the first events, which the journal then takes over. Either plugin also works without the other.</remarks>
/// <param name="writes">The process's writes of events, which a recovery must see.</param>
internal sealed class ActorRecoveries(JournalSettings settings, KeyedQueue<string> writes)
{
    private readonly ConditionalWeakTable<IActorRef, Incarnation> _actors = [];
    private readonly FirstEvents _firstEvents = new();
    private readonly PartitionTurns _turns = new(settings);

    /// <summary>Call it from a plugin's mailbox, so that a message of an actor that has restarted since does not get
    /// the new fence.</summary>
    /// <returns>Null if the sender has not recovered this entity.</returns>
    public ActorFence? FenceOf(IActorRef? sender, string id) =>
        sender is not null && _actors.TryGetValue(sender, out var actor) && actor.Fence is { } fence
        && fence.Entity.Id == id
            ? fence
            : null;

    /// <summary>Call it from the journal's mailbox, after queueing a write.</summary>
    public void Writing(string id) => _firstEvents.Drop(id);

    /// <summary>Reads for the snapshot store.</summary>
    /// <param name="decode">Runs in the recovery's turn. It returns false if the entity must be read again.</param>
    public async Task LoadAsync(
        StoreCalls store,
        IActorRef? sender,
        EntityKeys entity,
        SnapshotBounds bounds,
        Func<EntityRow, Task<bool>> decode)
    {
        var actor = IncarnationOf(sender);
        var query = new EntityQuery(entity.IdBytes, From: 1, To: actor is null ? 0 : long.MaxValue, bounds);
        await writes.WhenDone(entity.Id).ConfigureAwait(false);
        await _turns.RunAsync(store, entity.Partition, async () =>
        {
            var first = actor is null ? null : _firstEvents.Begin(entity.Id);
            await writes.WhenDone(entity.Id).ConfigureAwait(false);
            var (state, bytes) = await store.RecoverAsync(entity, query).ConfigureAwait(false);
            while (state.Snapshot is { } row && !await decode(row).ConfigureAwait(false))
            {
                (state, bytes) = await store.RecoverAsync(entity, query).ConfigureAwait(false);
            }

            if (actor is not null)
            {
                _firstEvents.Fill(first!, state with { Snapshot = null }, state.Events.Length > 0 ? bytes : 0);
                actor.Loaded = new(FenceOf(store, entity, state), query, state.Snapshot is not null, first!);

                // An actor can load a snapshot at any time. Only its journal can tell that from a recovery.
                var isOwn = actor.Fence is null || actor.Fence.Entity.Id == entity.Id;
                actor.Fence = isOwn && !actor.UsesJournal ? actor.Loaded.Fence : actor.Fence;
            }
        }).ConfigureAwait(false);
    }

    /// <summary>Reads for the journal, or takes over what the snapshot store has read.</summary>
    /// <returns>The state has no snapshot.</returns>
    public async ValueTask<EntityState> ReplayAsync(
        StoreCalls store, IActorRef? sender, EntityKeys entity, long from, long to)
    {
        var actor = IncarnationOf(sender);
        var loaded = actor?.Loaded is { } last && last.Fence.Entity.Id == entity.Id ? last : null;
        var (state, fence) = (loaded is null ? null : _firstEvents.Take(loaded.First), loaded?.Fence);
        if (state is null)
        {
            var query = loaded?.Query ?? new EntityQuery(entity.IdBytes, from, to, Snapshots: null);
            await writes.WhenDone(entity.Id).ConfigureAwait(false);
            await _turns.RunAsync(store, entity.Partition, async () =>
                state = (await store.RecoverAsync(entity, query).ConfigureAwait(false)).State).ConfigureAwait(false);
            fence = FenceAfter(loaded, FenceOf(store, entity, state!), state!);
        }

        if (actor is not null)
        {
            (actor.Fence, actor.Loaded, actor.UsesJournal) = (fence, null, true);
        }

        return state!;
    }

    private static ActorFence FenceOf(StoreCalls store, EntityKeys entity, EntityState state) =>
        new(entity, new(state.Head?.Life ?? store.Level.NewLife(), state.SeenAt, state.Head?.Highest));

    /// <summary>A snapshot of one life must not be continued with the events of another.</summary>
    private static ActorFence FenceAfter(Load? loaded, ActorFence now, EntityState state)
    {
        if (loaded is null || (!loaded.HasSnapshot && state.Snapshot is null))
        {
            return now;
        }

        var before = loaded.Fence.Value;
        return before.Admits(state.Head, rewoundAt: default)
            ? new(now.Entity, now.Value with { SeenAt = before.SeenAt })
            : throw new KvPersistenceException(
                $"'{now.Entity.Id}' was replaced while its actor was recovering. Start the actor again.");
    }

    /// <returns>Null for a sender that will send nothing more, or that stands for many.</returns>
    private Incarnation? IncarnationOf(IActorRef? sender) =>
        sender is null || sender.IsNobody() || sender is DeadLetterActorRef || LocalActors.IsAsk(sender)
            ? null
            : _actors.GetOrCreateValue(sender);

    /// <summary>What the snapshot store has read for an actor last.</summary>
    private sealed record Load(ActorFence Fence, EntityQuery Query, bool HasSnapshot, FirstEvents.Entry First);

    private sealed class Incarnation
    {
        public ActorFence? Fence { get; set; }

        public Load? Loaded { get; set; }

        public bool UsesJournal { get; set; }
    }
}
