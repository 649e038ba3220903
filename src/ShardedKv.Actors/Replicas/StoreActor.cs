using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Scrubs;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Failures;
using ShardedKv.Core.Life;

namespace ShardedKv.Actors.Replicas;

/// <summary>Opens a replica's store, hosts the actors that work on it, and closes it after the last of them. Opening and closing read, write and sync.</summary>
/// <param name="replica">Hears first of <see cref="StoreOpened"/> or <see cref="StoreNotOpened"/>, then of the store's news.</param>
/// <param name="node">As in <see cref="ApplierActor"/>.</param>
#pragma warning disable CA1001 // An actor disposes in PostStop.
internal sealed class StoreActor(ReplicaSpec spec, IActorRef replica, IActorRef node) : UntypedActor
#pragma warning restore CA1001
{
    private GroupStore? _store;

    // An applier that fails has left its store at an entry's boundary, and the next entry cannot be applied there either.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate);

    protected override void PreStart()
    {
        var to = replica;
        GroupStore store;
        StoreState state;
        try
        {
            store = _store = new GroupStore(spec.Group, spec.StorePath, spec.Settings.Store, news => to.Tell(news), spec.Engines);
            state = store.State;
        }
        catch (Exception failure)
        {
            replica.Tell(new StoreNotOpened(StoreFailures.EndOf(failure), ResourceShortage.Describe(failure)));
            return;
        }

        spec.Counters.Store = () => store.Status;
        var (ofReplica, ofNode) = (spec, node);
        var applier = Context.ActorOf(Props.Create(() => new ApplierActor(ofReplica, store, to, ofNode)).OnDiskThreads(), "applier");
        var scrub = Context.ActorOf(Props.Create(() => new ReplicaScrub(ofReplica, store, applier, ofNode)).OnDiskThreads(), "scrub");
        replica.Tell(new StoreOpened(store, state, applier, scrub));
    }

    protected override void PostStop()
    {
        spec.Counters.Store = null;
        _store?.Dispose();
    }

    protected override void OnReceive(object message) => Unhandled(message);
}

/// <summary>To the replica: its store, what that holds, and who works on it.</summary>
internal sealed record StoreOpened(GroupStore Store, StoreState State, IActorRef Applier, IActorRef Scrub) : IDeadLetterSuppression;

/// <summary>To the replica: there is none for it.</summary>
internal sealed record StoreNotOpened(LifeEnd End, string Reason) : IDeadLetterSuppression;
