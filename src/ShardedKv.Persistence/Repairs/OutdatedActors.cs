using Akka.Event;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Recoveries;

namespace ShardedKv.Persistence.Repairs;

/// <summary>Restarts the actors of this process that have outlived their entities.</summary>
/// <remarks>A stop would lose their mailboxes, and an actor that no shard region starts again would be gone for good.
/// </remarks>
internal sealed class OutdatedActors(ActorRecoveries recoveries, ILoggingAdapter log)
{
    /// <summary>An actor that is never at rest during so many looks is stopped.</summary>
    private const int BusyLooksMax = 200;

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>Restarts the concerned actors whose fences the store no longer admits.</summary>
    /// <param name="hashes">As in <see cref="ActorRecoveries.Fences"/>.</param>
    /// <param name="isRestored">A restore also fences the actors whose entities it has not brought.</param>
    public async Task RestartAsync(StoreCalls store, HashSet<ushort>? hashes, bool isRestored)
    {
        var restarts = new List<Task>();
        foreach (var some in recoveries.Fences(hashes).Chunk(GetMany.MomentKeysMax))
        {
            var heads = await store.GetManyAsync([.. some.Select(one => one.Entity.Head)], needsSnapshot: false)
                .ConfigureAwait(false);
            restarts.AddRange(
                from pair in some.Zip(heads)
                let head = pair.Second is { } found ? EntityHead.Decode(found.Value.Span) : null
                where !pair.First.Fence.Admits(head, rewoundAt: default) || (isRestored && head is null)
                select RestartAsync(pair.First));
        }

        // A slow one is restarted later, and does not hold up the news of other repairs.
        await Task.WhenAll(restarts).EndsWithinAsync(RepairNews.ConfirmationMax * 0.8).ConfigureAwait(false);
    }

    public Task RestartAllAsync() => Task.WhenAll(recoveries.Fences(null).Select(RestartAsync));

    private async Task RestartAsync(FencedActor outdated)
    {
        var (actor, incarnation, entity, _) = outdated;
        if (!incarnation.TryRetire())
        {
            return;
        }

        var cause = new KvPersistenceException($"'{entity.Id}' was erased, imported or restored, so its actor starts anew.");
        log.Debug("{0}", cause.Message);
        for (var busyLooks = 0; busyLooks < BusyLooksMax; await Task.Delay(LookInterval).ConfigureAwait(false))
        {
            switch (await PersistentActors.TryRestartAsync(actor, cause, incarnation.MayRestart).ConfigureAwait(false))
            {
                case RestartAttempt.Over:
                    return;
                case RestartAttempt.Busy:
                    busyLooks++;
                    break;
            }
        }

        log.Warning("{0} is stopped, because its entity was erased, imported or restored while it was busy.", actor.Path);
        PersistentActors.Stop(actor);
    }
}
