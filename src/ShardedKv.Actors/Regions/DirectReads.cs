using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Akka.Dispatch;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Replicas;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Traces;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Regions;

/// <summary>Answers a get on the caller's thread, if a replica on this node may serve it without confirmation and has
/// the key in memory. The class is thread-safe.</summary>
/// <remarks>It answers only with <see cref="Found"/> and <see cref="NotFound"/>, and only with small values. Such a
/// read is not charged to the memory budget and enters no queue. Every other case, refusals included, is left to the
/// region.</remarks>
internal sealed class DirectReads(NodeGate gate, RequestInstruments instruments)
{
    /// <summary>A thread checks its time slice once in this many completed reads, to save reading the clock.</summary>
    private const int ReadsPerClockCheck = 128;

    /// <summary>The time slice of a thread that reads in a loop. After it, the thread gets an incomplete task and has
    /// to yield. Without a limit, a loop that polls a key would never give its thread back to the pool. A shorter slice
    /// would delay a noticeable share of fast reads.</summary>
    private static readonly TimeSpan TimeSlice = TimeSpan.FromMicroseconds(250);

    [ThreadStatic]
    private static int _completedTasks;

    [ThreadStatic]
    private static long _sliceBeganAt;

    private readonly ConcurrentDictionary<GroupId, ReadPort> _ports = [];
    private volatile RoutingView? _routes;

    /// <summary>Whether this member's lease lets it use a shard now. Null without failover.</summary>
    public Func<ShardId, bool>? MayUse { get; init; }

    /// <summary>Null while the cluster is not known, or is restoring.</summary>
    public RoutingView? Routes => _routes;

    public DirectLookups Lookups => field ??= new(this, instruments);

    /// <summary>Whether this node may read every shard now.</summary>
    public bool MayUseAll(Configuration configuration) =>
        gate.Refusal is null && (MayUse is not { } mayUse || configuration.Shards.All(one => mayUse(one.Shard)));

    /// <summary>Publishes a new view of the cluster to the readers.</summary>
    /// <param name="routes">A copy that is never changed afterwards.</param>
    public void UpdateRoutes(RoutingView routes) => _routes = routes.IsOpen ? routes : null;

    /// <summary>Registers a replica's port, replacing that of the group's previous replica.</summary>
    public void Add(ReadPort port) => _ports[port.Group] = port;

    public ReadPort? PortOf(GroupId group) => _ports.GetValueOrDefault(group);

    /// <returns>Null if the request has to go to the region.</returns>
    public Task<KvReply>? TryAsk(KvRequest request, RequestDoor door) =>
        TryRead(request, door, isOnCallersThread: true) is not { } reply ? null
        : ShouldYield() ? LaterAsync(reply)
        : Task.FromResult(reply);

    /// <summary>Whether the region may end the writes in progress, and serve again before their deadlines. That happens
    /// when a membership lease lapses, or when a drained node loses its last peer.</summary>
    public bool MayBeInterrupted => MayUse is not null || gate.IsDrained;

    /// <summary>Works like <see cref="TryAsk"/>, for a caller that completes its own task.</summary>
    /// <returns>Null if the caller has to use <see cref="TryAsk"/>, which alone can make it yield its thread.</returns>
    public KvReply? TryReadAtOnce(Get request)
    {
        var isTimeToLook = (_completedTasks + 1) % ReadsPerClockCheck == 0;
        var reply = isTimeToLook ? null : TryRead(request, RequestDoor.Actor, isOnCallersThread: true);
        _completedTasks += reply is null ? 0 : 1;
        return reply;
    }

    /// <summary>Answers the get of an Ask before it reaches the region's mailbox. An Ask has a sender of its own, so it
    /// has no earlier request that it could overtake.</summary>
    /// <returns>False if the message has to go to the region.</returns>
    public bool TryAnswerAsk(object message, IActorRef? sender)
    {
        var (request, door) = message is RegionRequest timed
            ? (timed.Request, timed.Door)
            : (message as KvRequest, RequestDoor.Actor);
        if (request is not Get { IsPlain: true } || sender is null || !LocalActors.IsAsk(sender) || ShouldYield()
            || TryRead(request, door, isOnCallersThread: true) is not { } reply)
        {
            return false;
        }

        sender.Tell(reply, ActorRefs.NoSender);
        return true;
    }

    /// <returns>Null if the request has to go to the router.</returns>
    public KvReply? TryRead(KvRequest request, RequestDoor door, bool isOnCallersThread = false)
    {
        if (request is not Get { IsPlain: true } get || _routes is not { } routes
            || gate.Refusal is not null
            || RequestRules.Refusal(get, routes.Meta) is not null)
        {
            return null;
        }

        var (arrivedAt, place) = (Stopwatch.GetTimestamp(), routes.ShardOf(get));
        if (MayUse?.Invoke(place.Shard) == false || !_ports.TryGetValue(place.Group, out var port)
            || port.TryRead(get, routes.Meta.Cluster) is not { } reply)
        {
            return null;
        }

        instruments.Answered(get, door, arrivedAt, reply, place.Shard);
        RequestSpan.OfDirectRead(get, door, isOnCallersThread ? Spans.Current : null, reply, place);
        return routes.WithCluster(reply);
    }

    private static bool ShouldYield()
    {
        if (++_completedTasks % ReadsPerClockCheck != 0 || Stopwatch.GetElapsedTime(_sliceBeganAt) < TimeSlice)
        {
            return false;
        }

        _sliceBeganAt = Stopwatch.GetTimestamp();
        return true;
    }

    /// <summary>Returns a task that completes on another thread, which makes the caller yield. If the pool is starved,
    /// the reserve thread completes the task, and it must not run the caller's continuation.</summary>
    private static Task<KvReply> LaterAsync(KvReply reply)
    {
        var later = new TaskCompletionSource<KvReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        RequestThreads.RunLater(new ActionRunnable(() => later.SetResult(reply)));
        return later.Task;
    }
}
