using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Metrics;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Replicas;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Snapshots;
using ShardedKv.Actors.Threads;
using ShardedKv.Actors.Time;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Snapshots;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Starts a replica's actor with its dependencies, or the actor that fetches a new store if the replica's store is
/// withdrawn.
/// </summary>
internal sealed class ReplicaStarter(
    IActorContext context, ShardedKvSettings settings, ReplicaRecords records, NodeClock clock, IActorRef region,
    PeerTable peers, NodeMeter meter, DiskBudget room, StoreEngines engines, StandbyRecord? saved)
{
    /// <summary>
    /// Limits concurrent scans, so that the rest of the node's few disk threads stay free for requests on single keys.
    /// </summary>
    private const int ScansAtOnce = 2;

    private readonly Action<Action> _onDisk = DiskThreads.Of(context.System);
    private readonly Action<Action> _onScan = new FewAtOnce(DiskThreads.Of(context.System), ScansAtOnce).Do;
    private readonly Dictionary<GroupId, ReplicaLocations> _locations = [];
    private readonly AwakeReplicas _awake = new();
    private MetaState? _meta;

    /// <summary>Call before this state starts any replica.</summary>
    public void Apply(MetaState meta)
    {
        _meta = meta;
        engines.ApplyClusterState(meta);
    }

    /// <summary>Updates where the replicas find their peers. Call before they are told of the state.</summary>
    public void Locate(MetaState meta, LocalReplicas<IActorRef> replicas)
    {
        foreach (var (group, locations) in _locations)
        {
            if (replicas.Find(group) is { } replica)
            {
                locations.Nodes = replica.Nodes;
                locations.ApplyPlacement(meta.Placements.GetValueOrDefault(group));
            }
        }
    }

    public IActorRef Start(LocalReplica<IActorRef> replica, bool campaignsFirst, NodeDisks disks)
    {
        var (group, id) = (replica.Group, replica.Replica);
        var locations = _locations[group] = new ReplicaLocations(replica.Nodes, peers.LinkTo);
        locations.ApplyPlacement(_meta?.Placements.GetValueOrDefault(group));
        var store = settings.Store with
        {
            MayUpgrade = MayUpgradeStores,
            Engine = engines.ForNewStores,
            CutsFilesAtShards =
                group != MetaState.MetaGroup && (_meta?.ShardCount ?? settings.Shards) <= RocksOptions.CutShardsMax,
        };
        var spec = new ReplicaSpec(
            group, id, replica.Hosted.Initial, locations, records.PathOf(replica.Hosted), campaignsFirst,
            settings with { Store = store }, clock, region)
        {
            Counters = meter.Group(group),
            OnDisk = _onDisk,
            OnScan = _onScan,
            DiskSpace = room,
            Network = peers.Network,
            Engines = engines,
            Awake = _awake,
            JournalLatency = meter.Journal,
            Committed = settings.IsReadOnly
                ? replica.Report?.ReadOnlyProgress?.Committed ?? saved?.CommitOf(group, id)
                : null,
        };
        if (replica.Restarts > 0)
        {
            spec.Counters.Restarts.Add();
        }

        var leader = replica.LastLeader;
        var props = replica.WithdrawalReason is null
            ? Props.Create(() => new ReplicaActor(spec)).OnRequestThreads()
            : Props.Create(() => new StoreRefetcher(spec, leader)).OnDiskThreads();
        var actor = context.ActorOf(props, $"{group}-{id}-{replica.StartCount}");
        context.Watch(actor);
        if (_meta is not null)
        {
            actor.Tell(new MetaIs(_meta));
        }

        actor.Tell(disks);
        return actor;
    }

    // The stores call this from their own threads.
    private bool MayUpgradeStores() => Volatile.Read(ref _meta) is { IsBelowOldestLevel: false };
}
