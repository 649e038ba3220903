using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Deployments;
using ShardedKv.Simulation.Faults;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Scenarios;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Cluster;

/// <summary>What a world has in place of the stand-in when its nodes run the meta group themselves.</summary>
internal sealed class RealCluster
{
    /// <summary>How long faults may hold up the founding.</summary>
    private static readonly TimeSpan FoundingFaultsMax = TimeSpan.FromSeconds(5);

    /// <summary>How long the founding may take without faults.</summary>
    private static readonly TimeSpan FoundingMax = TimeSpan.FromSeconds(60);

    /// <summary>For so long, the controller may place replicas on a new node that has heard nothing yet.</summary>
    private static readonly TimeSpan MissedStatesMax = TimeSpan.FromSeconds(8);

    /// <summary>The product's 30 s and one minute, scaled like the other times of these worlds.</summary>
    private static readonly TimeSpan RestartMax = TimeSpan.FromSeconds(3), TemporaryGrowsAfter = 2 * RestartMax;

    private static readonly TimeSpan FirstDay = TimeSpan.FromDays(20_000);

    private readonly World _world;
    private readonly ClusterProfile _profile;
    private readonly ClusterOperator _operator;
    private readonly ImmutableArray<NodeName> _founders;
    private readonly Dictionary<NodeName, ImmutableArray<NodeName>> _bootstrapNodes = [];
    private readonly Dictionary<NodeName, int> _endpoints;
    private int _processes;

    public RealCluster(World world, ClusterProfile profile)
    {
        (_world, _profile) = (world, profile);
        var (scenario, members) = (world.Scenario, world.Scenario.Members!);
        _founders = [.. world.Nodes.Take(scenario.Founders).Select(node => node.Name)];
        _operator = new ClusterOperator(world, profile, world.Source("cluster operator"));
        Upgrade = new RollingUpgrade(world, world.Source("upgrade"));
        world.Checks.Meta.OldNodes = Upgrade.Old;
        world.Checks.Meta.IsLevelWaiting = Upgrade.IsWaiting;
        Settings = new PlannerSettings(
            new BootstrapRecord(default, []), "", scenario.Shards, scenario.Groups, scenario.Replicas, scenario.Limits)
        {
            PlanTimeLimit = profile.PlanTimeLimit,
            PlanTimeLimitMin = TimeSpan.FromSeconds(2),
            ReplaceAfter = members.ReplaceAfter,
            AwayAfter = TimeSpan.FromSeconds(1),
            SettledAfter = TimeSpan.FromSeconds(1),
            GroupsAuto = members.Even,
            GrowsAfter = scenario.Deployments is { AreTemporary: true } ? TemporaryGrowsAfter : TimeSpan.Zero,
            Balance = profile.Balance,
            LevelPolicy = Upgrade.Policy,
        };
        Deployer = scenario.Deployments is { } deployments ? new Deployer(world, deployments) : null;
        Clients =
        [
            .. world.Regions.Select((region, number) =>
                new ClientNode(world, new NodeName($"c{number + 1}"), region, world.Source($"client node {number}"))),
        ];
        _endpoints = world.Nodes.Select(node => node.Name).Concat(Clients.Select(client => client.Name))
            .Index().ToDictionary(endpoint => endpoint.Item, endpoint => endpoint.Index);
    }

    public PlannerSettings Settings { get; }

    public RollingUpgrade Upgrade { get; }

    /// <summary>Null: all nodes run from the start, and the <see cref="Operator"/> replaces them.</summary>
    public Deployer? Deployer { get; }

    /// <summary>One for each region.</summary>
    public IReadOnlyList<ClientNode> Clients { get; }

    public long PacketsSent { get; private set; }

    public MetaState Committed => State ?? throw new InvalidOperationException("the cluster is not founded yet");

    public IReadOnlyList<GroupId> Groups => State is null ? [MetaState.MetaGroup] : [.. State.Placements.Keys];

    /// <summary>
    /// Whether one more disk may be lost. The controller can form a group on a node that is lost without its
    /// knowledge, and a group on two such nodes would never have a quorum.
    /// </summary>
    public bool BearsLoss => State is { Configurations.IsEmpty: false } state && _world.VotingNodes.All(node =>
        state.Nodes.TryGetValue(node.Name, out var known)
            ? known.Incarnation == node.Directory.Incarnation && node.Directory.Bootstrap is not null
            : node.IsGone || Registration.IsDrained(state, node.Record));

    /// <summary>Whom empty nodes join once a majority is lost; empty before.</summary>
    public ImmutableArray<NodeName> Survivors { get; set; } = [];

    /// <summary>A node whose settings name it as the only bootstrap node when it starts with an empty disk.</summary>
    public NodeName? SecondFounder { get; set; }

    /// <summary>Time that has passed on the calendar without being simulated.</summary>
    public TimeSpan Downtime { get; set; }

    /// <summary>In milliseconds since 1970.</summary>
    public long TimeOfDay => (long)(FirstDay + Downtime + _world.Time.Now).TotalMilliseconds;

    public ClusterOperator Operator => _operator;

    private MetaState? State => _world.Checks.Meta.State;

    private bool IsFounded => Clients.All(client => client.Meta is { Configurations.IsEmpty: false });

    /// <summary>Runs the world until the cluster is founded, and starts its operator.</summary>
    /// <exception cref="PropertyViolation">The nodes do not found a cluster.</exception>
    public void Begin()
    {
        foreach (var client in Clients)
        {
            client.Begin();
        }

        var nemesis = new Nemesis(_world, _world.Source("founding nemesis"));
        if (_profile.FoundsUnderFaults)
        {
            nemesis.Begin();
        }

        _world.Time.RunUntil(_world.Time.Now + FoundingFaultsMax, () => IsFounded);
        nemesis.End();
        _world.SetCalm(true);
        if (!IsFounded && !_world.Time.RunUntil(_world.Time.Now + FoundingMax, () => IsFounded))
        {
            throw new PropertyViolation(Property.Liveness, "the cluster does not get its first configuration");
        }

        _world.SetCalm(false);
        _world.Trace.Line("world", "the cluster is founded");
        if (_world.Skew is null)
        {
            _operator.Begin();
            Deployer?.Begin();
            new Administrators(_world, _world.Source("administrators")).Begin();
            if (_world.Scenario.HasRestoreHolds)
            {
                new RestoreHolds(_world, _world.Source("restore holds")).Begin();
            }
        }
    }

    public void Send(NodeName to, NodePacket packet)
    {
        PacketsSent++;
        _world.Network.Send(_endpoints[packet.From], _endpoints[to], packet);
    }

    public NodeSetup SetupOf(SimulatedNode node)
    {
        var (random, missesStates) = (_world.Source($"process {++_processes}"), TimeSpan.Zero);
        if (node.Directory.Bootstrap is null)
        {
            _bootstrapNodes[node.Name] = BootstrapNodesFor(node);
            missesStates = random.Chance(State is null ? 15 : 60) ? random.UpTo(MissedStatesMax) : TimeSpan.Zero;
        }

        // An old version deletes the wait for a level that it does not know.
        node.Directory.LevelWait = Upgrade.Old.Contains(node.Name) ? null : node.Directory.LevelWait;
        return new NodeSetup(_bootstrapNodes[node.Name], random)
        {
            MissesStatesUntil = _world.Time.Now + missesStates,
            CommittedVersion = State?.Version ?? 0,
            Host = HostOf(node),
        };
    }

    /// <summary>In a deployment, a node that hears no voter finds the current hosts, as it would by discovery.
    /// </summary>
    public void Discover(NodeLinks links)
    {
        var isAlone = links.There.All(peer => _world.NodeOf(peer).IsReadOnly);
        foreach (var node in Deployer is not null && isAlone ? Deployer.Hosts.Running : [])
        {
            links.Connect(node.Name);
        }
    }

    /// <returns>What has yet to happen after the faults; null: nothing.</returns>
    public string? Missing()
    {
        var state = Committed;
        if (state.Operations.FirstOrDefault(operation => operation.IsPending) is { } pending)
        {
            return $"{pending.Body} is pending";
        }

        if (state.FeatureLevel < FeatureLevels.Known)
        {
            return $"the feature level is still {state.FeatureLevel}";
        }

        if (!state.Left.IsEmpty)
        {
            return $"{string.Join(", ", state.Left.Keys)} have left and are not dissolved";
        }

        if (Clients.FirstOrDefault(client => client.Meta!.Version < state.Version) is { } behind)
        {
            return $"{behind.Name} follows {behind.Meta} instead of {state}";
        }

        if (Deployer is not null && state.Nodes.Keys.Where(node => _world.NodeOf(node).IsGone).ToList() is [_, ..] gone)
        {
            return $"{string.Join(", ", gone)} have departed and are still listed";
        }

        return _operator.Missing()
            ?? _world.Nodes.Where(node => node is { IsGone: false, IsAway: false }).Select(MissingAt)
                .FirstOrDefault(text => text is not null)
            ?? NextStep(state);
    }

    private HostTraits HostOf(SimulatedNode node)
    {
        var deployments = _world.Scenario.Deployments;
        return new HostTraits
        {
            IsNew = node.Directory.IsNew,
            IsRestarted = node.Directory.Bootstrap is not null,
            FeatureLevel = Upgrade.LevelOf(node),
            SavedLevelWait = node.Directory.LevelWait,
            IsTemporary = deployments is { AreTemporary: true } && !node.IsReadOnly,
            HandOverMax = deployments?.HandOverMax ?? TimeSpan.Zero,
            RestartMax = RestartMax,
        };
    }

    /// <summary>An operator gives an empty node other bootstrap nodes once the founders begin to leave.</summary>
    private ImmutableArray<NodeName> BootstrapNodesFor(SimulatedNode node)
    {
        if (node.Name == SecondFounder)
        {
            return [node.Name];
        }

        if (Survivors.Any(_founders.Contains) && _world.Scenario.Deployments is null)
        {
            return _founders;
        }

        // The only survivor may be drained later, and must then find the nodes that have joined it.
        if (Survivors.Remove(node.Name) is [_, ..] others)
        {
            return others;
        }

        ImmutableArray<NodeName> members =
            [.. (State?.VotingNodes.Keys ?? _founders)
                .Where(name => name != node.Name && !_world.NodeOf(name).IsGone)];
        return State is null || members.Count(_founders.Contains) >= 2 ? _founders : members;
    }

    private string? MissingAt(SimulatedNode node)
    {
        var state = Committed;
        var isDrained = Registration.IsDrained(state, node.Record);
        if (!isDrained && (Registration.IsDue(state, node.Record) || node.Directory.Bootstrap is null))
        {
            return $"{node.Name} has not joined";
        }

        if (!isDrained && node.Meta?.Version != state.Version)
        {
            return $"{node.Name} follows {node.Meta} instead of {state}";
        }

        var unplaced = node.Directory.Replicas.FirstOrDefault(disk =>
            state.Placements.GetValueOrDefault(disk.Group)?.Hosted.Any(one => one.Replica == disk.Replica) != true);
        return unplaced is null ? null : $"{node.Name} keeps {unplaced}, which is not placed";
    }

    /// <summary>What a controller would do that had fresh reports from all nodes.</summary>
    private string? NextStep(MetaState state)
    {
        SimulatedNode[] running = [.. _world.Nodes.Where(node => node is { IsUp: true, IsAway: false })];
        var controller = new ClusterController(running[0].Name, Settings, spreadsLeaders: true);
        controller.Observe(default, new Term(1), state, running.Select(node => node.Name));
        foreach (var node in running)
        {
            controller.RecordReport(node.Cluster!.Facts());
        }

        var (settings, facts) = (Settings with { Holder = state.EpochHolder }, controller.Facts(state));
        facts = facts with { SteadyFor = TimeSpan.MaxValue };

        // Until a leader has reported the end of one change, the controller does not look for the next.
        if (state.Placements.Values.FirstOrDefault(placement => new PlacedGroup(
            placement, facts.Members.GetValueOrDefault(placement.Group)) is { Fact: null } or { IsChanging: true })
            is { } unreported)
        {
            return $"the leader of {unreported.Group} has not reported its members yet";
        }

        // This controller knows no distances, and would give a far node its share of the leaders.
        var step = (object?)ControllerPlanner.Next(state, settings, facts)
            ?? (_world.Links is null ? LeaderSpread.Next(state, settings, facts) : null);
        return step is null ? null : $"{step} is to be done";
    }
}
