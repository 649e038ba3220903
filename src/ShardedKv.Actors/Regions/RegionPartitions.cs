using Akka.Actor;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Failover;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Stores;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Regions;

/// <summary>Holds the actors that make up a node's region, and routes to them the requests of callers that wait for a
/// task. The class is thread-safe.</summary>
/// <remarks>Each partition routes the requests for some of the groups, so one actor enforces a group's limits, and a
/// partition has less to do than the replicas behind it. The first partition is the actor that users and the rest of
/// the node know. It forwards what concerns the others, and keeps what spans groups: scans, watches, locks, and the
/// requests that an actor sends with Tell, which have to stay in order.</remarks>
internal sealed class RegionPartitions
{
    /// <summary>The bits of a correlation number above this many hold the index of its partition.</summary>
    private const int NumberBits = 49;

    /// <summary>The request dispatcher, with <see cref="DirectReads.TryAnswerAsk"/> before the mailbox.</summary>
    private const string FirstDispatcher = "sharded-kv.region-dispatcher";

    private readonly IActorRef[] _actors;
    private readonly RegionInbox[] _inboxes;
    private readonly int[] _waiting;

    /// <param name="start">Starts the actor of a partition.</param>
    public RegionPartitions(
        int count, DirectReads direct, Func<RegionPartitions, int, IActorRef> start, NodeClock? clock = null)
    {
        Shared = clock is null ? null : new SharedReads(direct, clock);
        (Direct, _actors, _inboxes, _waiting) = (direct, new IActorRef[count], new RegionInbox[count], new int[count]);

        // The first partition is started last, because it uses the others.
        for (var place = count - 1; place >= 0; place--)
        {
            _actors[place] = start(this, place);
            _inboxes[place] = new RegionInbox(_actors[place], TimeProvider.System);
        }
    }

    public IActorRef First => _actors[0];

    public int Count => _actors.Length;

    public DirectReads Direct { get; }

    /// <summary>Null if the partitions were created without a clock. Every read then goes to its replica.</summary>
    public SharedReads? Shared { get; }

    /// <summary>The failover actor, to which the first partition forwards what it learns of the cluster; null if there
    /// is none.</summary>
    public IActorRef? Failover { get; private set; }

    public IActorRef this[int place] => _actors[place];

    /// <summary>Starts the partitions, and the actor that keeps the membership lease under which they serve.</summary>
    public static RegionPartitions Start(
        ExtendedActorSystem system, ShardedKvSettings settings, NodeClock clock, RequestInstruments instruments,
        NodeGate gate)
    {
        var member = settings.Failover is null ? null : SystemMember.Get(system);
        Func<MemberLeaseState>? standing = member is null ? null : () => member.Standing;
        var router = settings.Region.Router with { LeaseStatus = standing, RefusesWrites = settings.RefusesWrites };
        var (self, region) = (settings.Node, settings.Region with { Router = router });
        gate.Fence.Current = gate.Fence.Current with { AwaitsLease = member is not null };
        var direct = new DirectReads(gate, instruments)
        {
            MayUse = member is null ? null : shard => member.Standing.MayUse(shard, clock.Now),
        };
        var usual = system.Dispatchers.Lookup(RequestThreads.Dispatcher);
        var executor = new RequestExecutor(usual.Configurator.Config, usual.Configurator.Prerequisites);
        InterceptingDispatcher.Register(
            system, FirstDispatcher, usual, executor.Produce(FirstDispatcher), direct.TryAnswerAsk);
        var regions = new RegionPartitions(
            region.Partitions,
            direct,
            (all, place) => system.SystemActorOf(
                Props.Create(() => new RegionActor(region, self, clock, instruments, gate, all, place))
                    .WithDispatcher(place == 0 ? FirstDispatcher : RequestThreads.Dispatcher),
                place == 0 ? RegionActor.ActorName : $"{RegionActor.ActorName}-{place}"),
            clock);
        regions.Failover = FailoverActor.Start(system, settings, clock, regions.First);
        StoreComparison.Get(system).Start(regions.First);
        _ = system.WhenTerminated.ContinueWith(
            _ => Array.ForEach(regions._inboxes, inbox => inbox.GiveUpAll()), TaskScheduler.Default);
        return regions;
    }

    /// <summary>Returns the number above which a partition numbers its requests. It is random, so that late replies to
    /// an earlier process are not mistaken for replies to new requests.</summary>
    public static long FirstNumberOf(int place) =>
        ((long)place << NumberBits) + Random.Shared.NextInt64(1L << (NumberBits - 1));

    /// <summary>Returns the index of the partition that sent the request with this number.</summary>
    public int PartitionOf(Correlation number) =>
        (int)((ulong)number.Value >> NumberBits) is var place && place < Count ? place : 0;

    /// <summary>Returns the index of the partition that should route a request. Any partition can route any request, so
    /// it does no harm if the result changes when a shard moves.</summary>
    public int PartitionOf(KvRequest request) =>
        Count > 1 && request.Type.Subject is Subject.Key or Subject.Operations or Subject.Entities
        && Direct.Routes is { } routes
            ? routes.ShardOf(request).Group.Value % Count
            : 0;

    /// <param name="continuations">As in <see cref="RegionAsk"/>.</param>
    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan deadline, RequestDoor door, TaskCreationOptions continuations,
        CancellationToken cancellation) => Direct.TryAsk(request, door)
        ?? (request is Lookup or Scan { IsLookup: true } ? TryLookUp(request, deadline, door, cancellation) : null)
        ?? _inboxes[PartitionOf(request)].AskAsync(request, deadline, door, continuations, cancellation);

    /// <summary>Notes how many requests are in progress at one partition.</summary>
    /// <returns>How many there are at all of them.</returns>
    public int NoteWaiting(int place, int requests)
    {
        Volatile.Write(ref _waiting[place], requests);
        return _waiting.Sum();
    }

    public void TellOthers(object message)
    {
        foreach (var actor in _actors.AsSpan(1))
        {
            actor.Tell(message, ActorRefs.NoSender);
        }
    }

    private Task<KvReply>? TryLookUp(
        KvRequest lookup, TimeSpan deadline, RequestDoor door, CancellationToken cancellation) =>
        Direct.Lookups.TryAsk(
            lookup,
            deadline,
            door,
            left => _inboxes[0].AskAsync(
                lookup, left, door, TaskCreationOptions.RunContinuationsAsynchronously, cancellation),
            cancellation);
}
