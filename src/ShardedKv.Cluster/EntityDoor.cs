using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Placements;

namespace ShardedKv.Cluster;

/// <summary>Stands before a shard region, and keeps its messages until the store has formed its cluster: which shard an entity is in is known only then, and the region can begin.</summary>
/// <remarks>An application that waited with its start instead would keep its node from the others, which the store waits for.</remarks>
/// <param name="start">Starts the region.</param>
/// <param name="waitingMax">Messages that are kept. Later ones are dropped, as by a region that cannot find a home for a shard.</param>
internal sealed class EntityDoor(string typeName, Func<KvPlacement> placement, Func<KvPlacement, Task<IActorRef>> start, int waitingMax) : UntypedActor
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Queue<(object Message, IActorRef Sender)> _waiting = [];
    private IActorRef? _region;
    private bool _isStarting;
    private bool _isFull;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(KvPlacementChanged));
        Look(placement());
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case KvPlacementChanged changed:
                Look(changed.Placement);
                break;
            case Started started:
                Open(started.Region);
                break;
            case NotStarted failure:
                _log.Error(
                    failure.Cause,
                    "{0}: the shard region could not be started; {1} messages for its entities were dropped",
                    typeName, _waiting.Count);
                Context.Stop(Self);
                break;
            case Terminated ended when ended.ActorRef.Equals(_region):
                Context.Stop(Self);
                break;
            case var any when _region is not null:
                _region.Forward(any);
                break;
            default:
                Keep(message);
                break;
        }
    }

    private void Look(KvPlacement known)
    {
        if (known.Number.Value > 0 && !_isStarting)
        {
            _isStarting = true;
            Context.System.EventStream.Unsubscribe(Self);
            start(known).PipeTo(Self, success: region => new Started(region), failure: cause => new NotStarted(cause));
        }
    }

    private void Open(IActorRef region)
    {
        _region = Context.Watch(region);
        while (_waiting.TryDequeue(out var first))
        {
            region.Tell(first.Message, first.Sender);
        }
    }

    private void Keep(object message)
    {
        if (_waiting.Count < waitingMax)
        {
            _waiting.Enqueue((message, Sender));
            return;
        }

        if (!_isFull)
        {
            _isFull = true;
            _log.Warning(
                "{0}: the buffer of {1} messages waiting for the store's cluster is full, "
                + "so further messages are dropped. The store's health check shows what the store is waiting for",
                typeName, waitingMax);
        }

        Context.System.DeadLetters.Tell(message, Sender);
    }

    /// <summary>To itself.</summary>
    private sealed record Started(IActorRef Region);

    /// <summary>To itself.</summary>
    private sealed record NotStarted(Exception Cause);
}
