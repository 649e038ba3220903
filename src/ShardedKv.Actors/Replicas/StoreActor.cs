using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Scrubs;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Failures;
using ShardedKv.Engine.Drivers;

namespace ShardedKv.Actors.Replicas;

/// <summary>Opens a replica's store, supervises the actors that work on it, and closes it after they have stopped. It
/// is separate from the replica's actor because opening and closing block on the disk.</summary>
/// <param name="replica">Receives <see cref="StoreOpened"/> or <see cref="StoreNotOpened"/>, and then the store's
/// events.</param>
/// <param name="node">The node's actor, which is passed on to the applier and the scrub.</param>
#pragma warning disable CA1001 // An actor disposes in PostStop.
internal sealed class StoreActor(ReplicaSpec spec, IActorRef replica, IActorRef node) : UntypedActor
#pragma warning restore CA1001
{
    private GroupStore? _store;

    // Do not restart a failed child. A failed applier leaves its store between two entries, and the next entry could
    // not be applied after a restart either.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    protected override void PreStart()
    {
        var to = replica;
        GroupStore store;
        StoreState state;
        try
        {
            store = _store =
                new GroupStore(spec.Group, spec.StorePath, spec.Settings.Store, news => to.Tell(news), spec.Engines);
            state = store.State;
        }
        catch (Exception failure)
        {
            replica.Tell(new StoreNotOpened(StoreFailures.EndOf(failure), ResourceShortage.Describe(failure)));
            return;
        }

        spec.Counters.Store = () => store.Status;
        var (ofReplica, ofNode) = (spec, node);
        var applier = Context.ActorOf(
            Props.Create(() => new ApplierActor(ofReplica, store, to, ofNode)).OnDiskThreads(), "applier");
        var scrub = Context.ActorOf(
            Props.Create(() => new ReplicaScrub(ofReplica, store, applier, ofNode)).OnDiskThreads(), "scrub");
        replica.Tell(new StoreOpened(store, state, applier, scrub));
    }

    protected override void PostStop()
    {
        spec.Counters.Store = null;
        _store?.Dispose();
    }

    protected override void OnReceive(object message) => Unhandled(message);
}

/// <summary>Tells the replica that its store is open, with the store's state and the actors that work on it.</summary>
internal sealed record StoreOpened(GroupStore Store, StoreState State, IActorRef Applier, IActorRef Scrub)
    : IDeadLetterSuppression;

/// <summary>Tells the replica that its store could not be opened.</summary>
internal sealed record StoreNotOpened(StopCause End, string Reason) : IDeadLetterSuppression;
