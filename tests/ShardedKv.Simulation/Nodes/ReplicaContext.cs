using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Simulation.Clients;
using ShardedKv.Simulation.Disks;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Nodes;

/// <summary>What the parts of one replica's shell share: its life, its machine, its disk, and the node and world around it.</summary>
internal sealed class ReplicaContext
{
    private readonly Action _carryOut;
    private Placement? _placement;
    private ImmutableSortedDictionary<ReplicaId, NodeName> _nodes =
        ImmutableSortedDictionary<ReplicaId, NodeName>.Empty;

    /// <param name="seed">Another in each life.</param>
    /// <param name="carryOut">Follows each input of the life.</param>
    public ReplicaContext(World world, SimulatedNode node, ReplicaDisk disk, ulong seed, Action carryOut)
    {
        World = world;
        Node = node;
        Disk = disk;
        Random = new SeededRandom(seed);
        _carryOut = carryOut;
        var replay = new RaftReplay(disk.Replica, disk.Initial);
        foreach (var (sequence, replicaEvent) in disk.Journal.Read())
        {
            replay.Add(sequence, replicaEvent);
        }

        var store = new StoreState(disk.Store.Applied, StoredMembership.Load(disk.Store));
        Driver = replay.Finish(store, world.Scenario.Raft with { Self = disk.Replica }, seed, world.Scenario.Driver);
        AnyMachine = LoadMachine();
        Replica = new GroupReplica<Caller>(disk.Group, Driver, Shards?.HandOffs, new GroupReplicaOptions
        {
            TickInterval = world.Scenario.Tick,

            // The found seeds of the other worlds depend on elections that no late heartbeat delays.
            HeartbeatInterval = node.Cluster is null ? null : world.Scenario.Tick * world.Scenario.Raft.HeartbeatTicks,
            SleepsFromGroups = node.Cluster is null ? null : 0,
            LagMax = world.Scenario.Raft.AppendEntriesMax,
            HandOffs = world.Scenario.HandOffs,
            CopyIdleTimeout = TimeSpan.FromSeconds(5),
            WriteHoldMax = BackupClient.HoldMaxOf(world.Scenario),
            FitsWriteHold = world.Links is not null,
        });
    }

    public World World { get; }

    public SimulatedNode Node { get; }

    public ReplicaDisk Disk { get; }

    public SeededRandom Random { get; }

    /// <summary>For who judges. All inputs go to <see cref="Replica"/>.</summary>
    public RaftDriver Driver { get; }

    public GroupReplica<Caller> Replica { get; }

    public IGroupMachine AnyMachine { get; private set; }

    /// <summary>Null for the meta group.</summary>
    public ShardGroupMachine? Shards => AnyMachine as ShardGroupMachine;

    /// <summary>For work that only data groups get.</summary>
    public ShardGroupMachine Machine => (ShardGroupMachine)AnyMachine;

    /// <summary>The process died, the life stopped, or the replica was removed: nothing happens any more.</summary>
    public bool IsOver { get; set; }

    public Checks.Checks Checks => World.Checks;

    public Trace Trace => World.Trace;

    /// <summary>For the trace.</summary>
    public string Who => World.Trace.IsOn ? $"{Node.Name}/{Disk}" : "";

    /// <summary>How long the node's disk takes for one thing.</summary>
    public TimeSpan DiskTime => Random.Between(World.Disk.WriteMin, World.Disk.WriteMax) * Node.DiskSlowness;

    /// <summary>Another store is in place: what the machine cached of the old one is void.</summary>
    public void ReloadMachine() => AnyMachine = LoadMachine();

    /// <summary>When the disk has done it.</summary>
    public void Later(Action action) => After(DiskTime, action);

    public void After(TimeSpan time, Action action) => At(World.Time.Now + time, action);

    /// <summary>Unless this life is over by then.</summary>
    public void At(TimeSpan time, Action action) => World.Time.At(time, Node.OfThisBoot(() =>
    {
        if (!IsOver)
        {
            Replica.SetTime(Node.Clock.Now);
            action();
            _carryOut();
        }
    }));

    /// <summary>Where this node believes the group's replicas are. The same object until that changes.</summary>
    public ImmutableSortedDictionary<ReplicaId, NodeName> Locations()
    {
        if (Node.Cluster is { } cluster)
        {
            _nodes = cluster.Replicas.Find(Disk.Group)!.Nodes;
        }
        else if (Node.Meta!.Placements[Disk.Group] is var placement && placement != _placement)
        {
            _placement = placement;
            _nodes = placement.Hosted.ToImmutableSortedDictionary(placed => placed.Replica, placed => placed.Node);
        }

        return _nodes;
    }

    /// <returns>Null if this node does not know where the replica is, or has no link to it.</returns>
    public SimulatedNode? NodeOf(ReplicaId replica) =>
        Locations().TryGetValue(replica, out var node) && Node.Cluster?.Links.Has(node) != false
            ? World.NodeOf(node)
            : null;

    /// <summary>Only the incarnation that the cluster knows may speak for a replica.</summary>
    public bool Trusts(ReplicaId replica, RaftPacket packet) => Node.Cluster is { } cluster
        ? cluster.Links.Trusts(packet.From, packet.Sender)
        : Node.Meta!.Placements[Disk.Group].Hosted
            .Any(placed => placed.Replica == replica && placed.Incarnation == packet.Sender);

    private IGroupMachine LoadMachine() => Disk.Group == MetaState.MetaGroup
        ? new MetaGroupMachine(Disk.Store)
        : new ShardGroupMachine(Disk.Group, Disk.Store);
}
