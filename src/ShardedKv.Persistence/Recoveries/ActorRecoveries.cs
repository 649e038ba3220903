using System.Runtime.CompilerServices;
using Akka.Actor;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Writes;

namespace ShardedKv.Persistence.Recoveries;

/// <summary>Joins the steps in which Akka.NET recovers an actor into one request, and remembers each actor's fence for
/// as long as the actor exists. The class is thread-safe.</summary>
/// <remarks>Akka.NET asks the snapshot store first, and then the journal. The snapshot store's request also brings the
/// head and the first events, which the journal then takes over. Either plugin also works without the other.</remarks>
/// <param name="writes">The process's writes of events, which a recovery must see.</param>
internal sealed class ActorRecoveries(JournalSettings settings, KeyedQueue<string> writes)
{
    private static readonly RetryPolicy WhileHeld = new() { PauseMax = TimeSpan.FromMilliseconds(100) };

    private readonly ConditionalWeakTable<IActorRef, Incarnation> _actors = [];
    private readonly FirstEvents _firstEvents = new();
    private readonly PartitionTurns _turns = new(settings);

    /// <summary>Counts the calls of <see cref="Fences"/> for each short hash's low byte. So a series of repairs holds
    /// up few other recoveries.</summary>
    private readonly int[] _listings = new int[256];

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

    /// <inheritdoc cref="Incarnation.CountSave"/>
    public void CountSave(IActorRef? sender, int change) => IncarnationOf(sender)?.CountSave(change);

    /// <summary>The fences of the concerned actors. A recovery that this misses reads again, and so sees what the store
    /// had before this call.</summary>
    /// <param name="hashes">The <see cref="EntityKeys.ShortHash"/> of their entities; null for all.</param>
    public List<FencedActor> Fences(HashSet<ushort>? hashes)
    {
        foreach (var hash in hashes ?? Enumerable.Range(0, _listings.Length).Select(hash => (ushort)hash))
        {
            Interlocked.Increment(ref _listings[(byte)hash]);
        }

        return
        [
            .. from actor in _actors
               from fence in actor.Value.Fences()
               where hashes?.Contains(fence.Entity.ShortHash) != false
               select new FencedActor(actor.Key, actor.Value, fence.Entity, fence.Value),
        ];
    }

    /// <summary>Reads for the snapshot store.</summary>
    /// <param name="decode">Runs in the recovery's turn. It returns false if the entity must be read again.</param>
    /// <returns>False if there is no snapshot, whatever has been decoded.</returns>
    public async Task<bool> LoadAsync(
        StoreCalls store,
        IActorRef? sender,
        EntityKeys entity,
        SnapshotBounds bounds,
        Func<EntityRow, Task<bool>> decode)
    {
        var actor = IncarnationOf(sender);
        var query = new EntityQuery(entity.IdBytes, From: 1, To: actor is null ? 0 : long.MaxValue, bounds);
        return (await ReadAsync(store, entity, async () =>
        {
            var first = actor is null ? null : _firstEvents.Begin(entity.Id);
            await writes.WhenDone(entity.Id).ConfigureAwait(false);
            var (state, bytes) = await store.RecoverAsync(entity, query).ConfigureAwait(false);
            while (!IsHeld(state) && state.Snapshot is { } row && !await decode(row).ConfigureAwait(false))
            {
                (state, bytes) = await store.RecoverAsync(entity, query).ConfigureAwait(false);
            }

            if (actor is not null && !IsHeld(state))
            {
                _firstEvents.Fill(first!, state with { Snapshot = null }, state.Events.Length > 0 ? bytes : 0);
                actor.HasLoaded(new(FenceOf(store, entity, state), query, state.Snapshot is not null, first!));
            }

            return state;
        }).ConfigureAwait(false)).Snapshot is not null;
    }

    /// <summary>Reads for the journal, or takes over what the snapshot store has read.</summary>
    /// <returns>Its snapshot is of no use.</returns>
    public async ValueTask<EntityState> ReplayAsync(
        StoreCalls store, IActorRef? sender, EntityKeys entity, long from, long to)
    {
        var actor = IncarnationOf(sender);
        var loaded = actor?.Loaded is { } last && last.Fence.Entity.Id == entity.Id ? last : null;
        if (loaded is not null && _firstEvents.Take(loaded.First) is { } taken)
        {
            actor!.HasReplayed(loaded.Fence);
            return taken;
        }

        var query = loaded?.Query ?? new EntityQuery(entity.IdBytes, from, to, Snapshots: null);
        return await ReadAsync(store, entity, async () =>
        {
            var (state, _) = await store.RecoverAsync(entity, query).ConfigureAwait(false);
            var fence = FenceAfter(loaded, FenceOf(store, entity, state), state);
            (IsHeld(state) ? null : actor)?.HasReplayed(fence);
            return state;
        }).ConfigureAwait(false);
    }

    private static bool IsHeld(EntityState state) => state.Head is { IsHeld: true };

    /// <summary>Reads in the partition's turn, and again for as long as a repair holds the entity and makes progress.
    /// </summary>
    /// <param name="read">It gives the actor its fence, unless the entity is held.</param>
    private async Task<EntityState> ReadAsync(StoreCalls store, EntityKeys entity, Func<Task<EntityState>> read)
    {
        (EntityState? State, RetryLoop? Polls) last = default;
        while (true)
        {
            var (before, listings) = (last.State?.Head, 0L);
            await writes.WhenDone(entity.Id).ConfigureAwait(false);
            await _turns.RunAsync(store, entity.Partition, async () =>
            {
                listings = Volatile.Read(ref _listings[(byte)entity.ShortHash]);
                last.State = await read().ConfigureAwait(false);
            }).ConfigureAwait(false);
            if (IsHeld(last.State!))
            {
                last.Polls = last.State!.Head == before ? last.Polls : new RetryLoop(WhileHeld, store.Timeout);
                await Task.Delay(last.Polls!.NextPause() ?? throw Refusals.Held(entity.Id), store.Cancellation)
                    .ConfigureAwait(false);
            }
            else if (listings == Volatile.Read(ref _listings[(byte)entity.ShortHash]))
            {
                return last.State!;
            }
        }
    }

    private static ActorFence FenceOf(StoreCalls store, EntityKeys entity, EntityState state) =>
        new(entity, new(state.Head?.Life ?? store.Level.NewLife(), state.SeenAt, state.Head?.Highest));

    /// <summary>A snapshot of one life must not be continued with the events of another.</summary>
    private static ActorFence FenceAfter(SnapshotLoad? loaded, ActorFence now, EntityState state)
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
}
