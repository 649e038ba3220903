using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Clients;
using ShardedKv.Simulation.Cluster;
using ShardedKv.Simulation.Deployments;
using ShardedKv.Simulation.Disks;
using ShardedKv.Simulation.Failover;
using ShardedKv.Simulation.Faults;
using ShardedKv.Simulation.Links;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Operations;
using ShardedKv.Simulation.Recoveries;
using ShardedKv.Simulation.Reports;
using ShardedKv.Simulation.Scenarios;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation;

/// <summary>A cluster with its clients, its network, its disks and its misfortunes, on one thread and in virtual time. All chance comes
/// from the scenario's seed, so the same scenario is the same run.</summary>
internal sealed class World
{
    /// <summary>Every node and region has learnt of a change to the cluster after this time.</summary>
    public static readonly TimeSpan PlacementDelay = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LullPause = TimeSpan.FromSeconds(9);

    /// <summary>The rival reader's number as a client, and those behind it.</summary>
    private const int RivalClients = 1000;

    private readonly SeededRandom _random;
    private readonly Dictionary<NodeName, SimulatedNode> _byName;
    private readonly GroupId[] _firstGroups;
    private readonly Placements? _standIn;
    private readonly ShardMover? _mover;
    private readonly ReadOnlyOperator? _readOnly;
    private FailoverRun? _failover;

    public World(Scenario scenario, TextWriter? trace)
    {
        Scenario = scenario;
        Trace = new Trace(Time, trace);
        _random = Source("world");
        Disk = scenario.Disk;
        Disks = new DiskRegistry();
        DiskNews = new DiskNews(this);
        Nodes = [.. Enumerable.Range(0, scenario.Nodes).Select(number => new SimulatedNode(this, number))];
        VotingNodes = [.. Nodes.Where(node => !node.IsReadOnly)];
        _byName = Nodes.ToDictionary(node => node.Name);
        _firstGroups = [.. Enumerable.Range(1, scenario.Groups).Select(number => new GroupId(number))];
        FaultsEndAt = scenario.Duration;
        if (scenario.Cluster is null)
        {
            _standIn = new Placements(_firstGroups, scenario, VotingNodes);
            _mover = new ShardMover(this, Source("moves"));
            if (scenario.Mixed?.RaiseAt is not null)
            {
                _standIn.SetLevel(FeatureLevels.Oldest);
            }
        }

        // The checks use it only to find a key's shard, which never changes.
        var shards = new Configuration(new(1), 1, InitialPlan.Spread(scenario.Shards, _firstGroups));
        Checks = new Checks.Checks(Time, Disks, shards, 1000 + scenario.DriftPerMille)
        {
            FollowsRequests = scenario.Mixed is null,
            ChecksIndexRows = scenario.HasCollection,
            ReadOnly = new(Nodes.Except(VotingNodes).Select(node => node.Name).ToHashSet()),
        };
        Network = new SimulatedNetwork(Time, Source("network"), scenario.Nodes + scenario.Load.Regions, Deliver) { Profile = scenario.Network };
        Links = scenario.Links is { } links ? new LinkMesh(this, links, Deliver) : null;
        History = new ClientHistory(Time);
        Regions = [.. Enumerable.Range(scenario.Nodes, scenario.Load.Regions).Select(endpoint => new SimulatedRegion(this, endpoint))];
        Operator = new Operator(this);
        Director = scenario is { Members: { } members, Cluster: null } ? new MemberDirection(this, members) : null;
        Cluster = scenario.Cluster is { } cluster ? new RealCluster(this, cluster) : null;
        Clients =
        [
            .. Enumerable.Range(1, scenario.Load.Clients)
                .Select(number => new SimulatedClient(this, Regions[number % Regions.Count], number, Source($"client {number}"))),
        ];
        Watchers = [.. Enumerable.Range(0, 4).Select(number => new WatchingClient(this, number))];
        Mixed = scenario.Mixed is { } mixed ? new MixedLoad(this, mixed) : null;
        Skew = scenario.Cluster?.Balance is null ? null : new SkewedLoad(this, Source("skew"));
        _readOnly = scenario.ReadOnly is { } readOnly ? new ReadOnlyOperator(this, readOnly) : null;
    }

    public Scenario Scenario { get; }

    public VirtualTime Time { get; } = new();

    public Trace Trace { get; }

    /// <summary>How disks behave now.</summary>
    public DiskProfile Disk { get; private set; }

    public DiskRegistry Disks { get; }

    public DiskNews DiskNews { get; }

    /// <summary>The groups that exist now, including the meta group where it is real.</summary>
    public IReadOnlyList<GroupId> Groups => Cluster?.Groups ?? _firstGroups;

    public IReadOnlyList<SimulatedNode> Nodes { get; }

    public IReadOnlyList<SimulatedNode> VotingNodes { get; }

    public IReadOnlyList<SimulatedRegion> Regions { get; }

    public IReadOnlyList<SimulatedClient> Clients { get; }

    public IReadOnlyList<WatchingClient> Watchers { get; }

    /// <summary>Null: the world has clients that each use one feature.</summary>
    public MixedLoad? Mixed { get; }

    /// <summary>The clients of a world in which the balancer, and no operator, moves shards. Null in other worlds.
    /// </summary>
    public SkewedLoad? Skew { get; }

    /// <summary>Null: <see cref="Placements"/> stands in for the meta group.</summary>
    public RealCluster? Cluster { get; }

    public Placements Placements => _standIn ?? throw new InvalidOperationException("the meta group is real");

    /// <summary>The newest committed state of the meta group or its stand-in. Nodes may not know it yet.</summary>
    public MetaState Meta => Cluster is null ? Placements.State : Cluster.Committed;

    public TimeSpan FaultsEndAt { get; private set; }

    public SimulatedNetwork Network { get; }

    /// <summary>Not null: it carries the packets of <see cref="Network"/>, and relays them.</summary>
    public LinkMesh? Links { get; }

    public ClientHistory History { get; }

    public Checks.Checks Checks { get; }

    public Operator Operator { get; }

    /// <summary>Null: an operator or the real meta group tends the groups' members.</summary>
    public MemberDirection? Director { get; }

    /// <summary>Until then all clients are silent together, so that groups may fall asleep in the midst of faults.</summary>
    public TimeSpan LullUntil { get; private set; }

    /// <summary>Clients begin new requests.</summary>
    public bool TakesLoad { get; set; } = true;

    public long Wipes { get; set; }

    public SeededRandom Source(string part) => Chance.Source(Scenario.Seed, part);

    public SimulatedNode NodeOf(NodeName name) => _byName[name];

    /// <summary>The node at an endpoint, or the node whose replicas are the nearest for the region there.</summary>
    public SimulatedNode NodeAt(int endpoint) => Nodes[Scenario.NodeAt(endpoint)];

    public void Send(SimulatedNode from, int endpoint, Packet packet) => Network.Send(from.Number, endpoint, packet);

    /// <summary>The connections to a dead process break; most regions notice.</summary>
    public void Crashed(SimulatedNode node)
    {
        foreach (var region in Regions)
        {
            if (_random.Chance(70))
            {
                Time.After(_random.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(300)), () => region.NodeLost(node.Name));
            }
        }
    }

    /// <summary>A new placement of a group; nodes and regions learn of it one by one.</summary>
    public void Place(GroupId group, ImmutableArray<ReplicaPlacement> replicas)
    {
        Placements.Place(group, replicas);
        Trace.Line("meta", $"places {group} on {string.Join(", ", replicas.Select(placed => $"{placed.Replica} at {placed.Node}"))}");
        Tell();
    }

    /// <summary>Nodes and regions learn of it one by one.</summary>
    public void Tell()
    {
        var meta = Placements.State;
        foreach (var node in Nodes)
        {
            Time.After(_random.UpTo(PlacementDelay), () => node.Receive(meta));
        }

        foreach (var region in Regions)
        {
            Time.After(_random.UpTo(PlacementDelay), () => region.Learn(meta));
        }
    }

    /// <summary>The next configuration, before it is in force.</summary>
    public void Announce(ImmutableArray<ShardAssignment> shards)
    {
        Placements.Announce(shards);
        Trace.Line("meta", $"announces {Placements.Configuration.Number.Next()}: {Text(shards)}");
        Tell();
    }

    public void Publish(ImmutableArray<ShardAssignment> shards)
    {
        Placements.Publish(shards);
        Trace.Line("meta", $"publishes {Placements.Configuration.Number}: {Text(shards)}");
        Tell();
    }

    /// <summary>Brings the cluster to the newest feature level.</summary>
    /// <param name="raised">Called when all regions know the new level.</param>
    public void Upgrade(TimeSpan after, Action raised)
    {
        if (Cluster is not null)
        {
            Cluster.Upgrade.Begin(after, raised);
            return;
        }

        Time.After(after, () =>
        {
            Placements.SetLevel(FeatureLevels.Known);
            Trace.Line("meta", $"raises the feature level to {FeatureLevels.Known}");
            Tell();
        });
        Time.After(after + PlacementDelay, raised);
    }

    /// <summary>Switches the failures of single packets and disk operations off or on.</summary>
    public void SetCalm(bool isCalm)
    {
        Network.Profile = isCalm ? NetworkProfile.Calm : Scenario.Network;
        Disk = isCalm ? Scenario.Disk.Calmed() : Scenario.Disk;
    }

    /// <exception cref="Simulation.Checks.PropertyViolation">A property does not hold.</exception>
    public void Run()
    {
        Start();
        FaultsEndAt = Time.Now + Scenario.Duration;
        Links?.Faults.Begin();
        if (Scenario.Failover is not null)
        {
            _failover = new FailoverRun(this);
            _failover.Run();
            return;
        }

        if (Scenario.LosesMajority)
        {
            new Disaster(this).Run();
            return;
        }

        if (Mixed is null)
        {
            BeginClients();
        }
        else
        {
            Mixed.Begin();
        }

        BackupClient.BeginAll(this);
        var nemesis = new Nemesis(this, Source("nemesis"));
        nemesis.Begin();
        if (Scenario.Raft.QuiesceAfterTicks > 0 && Links is null)
        {
            new FailureDetector(this).Begin();
            Time.Every(LullPause, Lull);
        }

        // The real meta group has operations to carry out even when the clients are done.
        Time.RunUntil(FaultsEndAt, () => Cluster is null && Mixed?.IsClosing == true);
        Links?.Faults.Finish();
        Trace.Line("world", "the faults end");
        nemesis.End();
        if (Cluster?.Deployer is { } deployer)
        {
            _readOnly?.EndFaults();
            deployer.Finish();
        }

        End();

        // Each of these ends the cluster, so a world has only one of them.
        if (Scenario.Deployments is { AreTemporary: true }
            && (Cluster!.Deployer!.Hosts.OnlyVoter is null || Source("ending").Chance(70)))
        {
            new LastStop(this, Source("last stop")).Run();
        }
        else if (Cluster?.Deployer is { Hosts: var hosts })
        {
            new VoterLoss(this, hosts).Run();
        }
    }

    private void BeginClients()
    {
        foreach (var client in Clients)
        {
            client.Begin();
        }

        foreach (var watcher in Watchers)
        {
            watcher.Begin();
        }

        for (var number = 0; number < 2; number++)
        {
            new BankingClient(this, number).Begin();
            new LockingClient(this, number).Begin();
        }

        new JournalClient(this).Begin();
        new RivalReader(this, Regions[0], RivalClients, Source("rivals")).Begin();
        new LeaderReader(this, Source("leader reads")).Begin();
    }

    /// <summary>All processes, and who tends the groups; nobody asks for anything or disturbs.</summary>
    public void Start()
    {
        foreach (var node in Nodes)
        {
            node.Start();
        }

        DiskNews.Begin();
        Cluster?.Begin();
        Operator.Begin();
        Director?.Begin();
        _readOnly?.Begin();
        _mover?.Begin();
    }

    /// <summary>Nobody asks any more, and nothing disturbs: all must come to rest, and what clients saw is judged.</summary>
    /// <exception cref="Simulation.Checks.PropertyViolation">A property does not hold.</exception>
    public void End()
    {
        TakesLoad = false;
        DiskNews.End();
        SetCalm(true);
        _readOnly?.EndFaults();
        _mover?.End();
        Mixed?.End();
        new Settling(this).Run();
        _readOnly?.Finish();
        foreach (var watcher in Watchers)
        {
            watcher.End();
        }

        if (Scenario.Mixed is not { ChecksRest: false })
        {
            if (Scenario.Raft.QuiesceAfterTicks > 0)
            {
                RestartOneByOne();
            }

            RestCheck.Run(this);
        }

        if (Scenario.Admission is not null)
        {
            AdmissionCheck.Ended(this);
        }

        FarLeaderCheck.Run(this);

        // The checks above let time pass, in which a leader can commit an entry that its followers have yet to apply.
        new Settling(this).Run();
        HandOffCheck.Ended(this);
        Checks.Ended(
            History.Calls, Scenario.Network.DuplicatePercent > 0, Nodes.SelectMany(node => node.Shells).Select(shell => shell.Disk));
    }

    /// <summary>Nobody asks anything meanwhile: what a process had not synced it has to learn again of groups that may sleep.</summary>
    private void RestartOneByOne()
    {
        foreach (var node in Nodes)
        {
            Time.RunUntil(Time.Now + _random.UpTo(TimeSpan.FromSeconds(2)), () => false);
            node.Crash();
            node.Start();
            new Settling(this).Run();
        }
    }

    private bool Lull()
    {
        LullUntil = Time.Now + _random.UpTo(LullPause);
        return TakesLoad;
    }

    private static string Text(ImmutableArray<ShardAssignment> shards) =>
        string.Join(" ", shards.Select(shard => $"{shard.Shard}:{shard.Group}"));

    private void Deliver(int endpoint, Packet packet)
    {
        if (endpoint < Nodes.Count)
        {
            Nodes[endpoint].Receive(packet);
        }
        else if (packet is StepPacket step)
        {
            step.Arrived();
        }
        else if (packet is ReplyPacket { Correlation.Value: >= 1L << SimulatedMember.NumberBits } reply)
        {
            _failover!.Receive(reply);
        }
        else if (packet is NodePacket fromNode)
        {
            Cluster!.Clients[endpoint - Nodes.Count].Receive(fromNode);
        }
        else
        {
            Regions[endpoint - Nodes.Count].Receive(packet);
        }
    }
}
