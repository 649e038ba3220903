using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Failover;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Cluster;

/// <summary>What the product's node actor is to a node: one process's shell around its
/// <see cref="NodeCore{TActor, TAsker}"/>.</summary>
internal sealed class ClusterShell : INodeSurroundings
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    /// <summary>The time between two steps of the controller while something is under way.</summary>
    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan MailDelayMax = TimeSpan.FromMilliseconds(2);

    /// <summary>A stopping node hands over its leaderships for up to this time before it tries to close.</summary>
    private static readonly TimeSpan StandDownMax = TimeSpan.FromMilliseconds(400);

    private readonly World _world;
    private readonly SimulatedNode _node;
    private readonly HostedShells _shells;
    private readonly NodeSetup _setup;
    private readonly NodeCore<ReplicaShell, Action<object>> _core;
    private ControllerCore? _controller;
    private TimeSpan _lastMailAt;
    private MetaState? _applied;
    private bool _directsSoon;
    private bool _isSaved = true;

    public ClusterShell(World world, SimulatedNode node, HostedShells shells, NodeSetup setup)
    {
        (_world, _node, _shells, _setup) = (world, node, shells, setup);
        Replicas = shells.Replicas;
        var entry = new ClusterEntry(
            node.Record, setup.BootstrapNodes, node.Directory.Bootstrap,
            ClusterAges.NewId(setup.NewId(), world.Cluster!.TimeOfDay), $"{node.Name}",
            history: new HistoryStart(node.Directory.History, node.Directory.Replicas.Any()));
        Links = new NodeLinks(world, node, () => entry.Histories.View);
        var cluster = new ClusterNode<Action<object>>(
            node.Record,
            world.Cluster!.Settings,
            () => new RequestId(setup.NewId()),
            firstQuestion: (long)(setup.Random.NextUInt64() >> 2),
            setup.Host);
        _core = new(node.Record, entry, cluster, shells.Hosting, new NetworkHealth(), this);
    }

    public NodeSetup Setup => _setup;

    /// <summary>Whether the node's health says that it was drained.</summary>
    public bool IsDrained => _core.Entry.DrainedReason is not null;

    /// <summary>Its history has stopped for another.</summary>
    public bool IsStopped => _core.Entry.Histories.IsStopped;

    public HealthFinding? HistoryFinding => _core.Entry.Histories.Finding;

    public NodeLinks Links { get; }

    /// <summary>Null until a member's renewal has come to this process.</summary>
    public SimulatedKeeper? Keeper { get; set; }

    /// <summary>Takes a restore point, and reports whether it was published. Null if the node has no backups.</summary>
    public Action<Action<bool>>? BackUp { get; set; }

    public LocalReplicas<ReplicaShell> Replicas { get; }

    /// <summary>The newest state of the meta group that this process follows; null: none.</summary>
    public MetaState? Meta => _core.Meta;

    ClusterView INodeSurroundings.View =>
        new(_node.Clock.Now, Links.There, Links.AllNodes, Links.Clients, null, _node.Directory.Bootstrap)
        {
            Stopping = Links.Stopping,
            LastPoint = Links.LastPoint,
        };

    LinkMap INodeSurroundings.Links => _world.Links?.MapAt(_node.Number) ?? _core.Cluster.Links;

    ApplicationFence INodeSurroundings.Fence { get; } = new("simulated", ClosesWhenQuarantined: false);

    string? INodeSurroundings.Isolation => null;

    private bool IsRunning => _node.Cluster == this;

    private static string Describe(MetaState state) => string.Join("; ", state.Placements.Values
        .Select(placement => $"{placement.Group} on " + string.Join(", ", placement.Hosted.Select(one =>
            $"{one.Node}/{one.Replica}{(one.IsLeaving ? " leaving" : one.IsStandby ? " standby" : "")}")))
        .Concat(state.Draining().Select(node => $"{node} is drained")));

    public void Begin()
    {
        var state = _node.Directory is { Bootstrap: not null, SavedMeta: { } saved }
            ? MetaStateCodec.Decode(saved)
            : null;
        if (state is not null)
        {
            _core.Entry.RestoreHistory(state);
        }

        foreach (var first in _setup.BootstrapNodes)
        {
            Links.Connect(first);
        }

        Run(_core.Begin(state));
        Every(TickInterval, Tick);
        Every(NodeLinks.HelloInterval, () => Links.Tick().ToList().ForEach(peer => Run(_core.PeerLost(peer))));
    }

    public NodeHealth Health() => _core.Health();

    /// <summary>Announces the stop, and ends the process as soon as the product allows it.</summary>
    /// <param name="application">How long the application needs to stop.</param>
    public void Stop(Action<ShutdownDecision> closed, TimeSpan application = default) => Post(() =>
    {
        _node.IsStopping = true;
        _world.Checks.Meta.Stopped.Add(_node.Name);
        _core.BeginShutdown();
        Links.GreetAll();
        Run(_core.Reconcile());
        After(_setup.Random.UpTo(StandDownMax) + application, () => Close(closed));
    });

    /// <summary>Runs a step a little later and in order, like a message between a node's actors.</summary>
    public void Post(Action step)
    {
        var due = _world.Time.Now + _setup.Random.UpTo(MailDelayMax);
        _lastMailAt = due > _lastMailAt ? due : _lastMailAt;
        _world.Time.At(_lastMailAt, _node.OfThisBoot(step));
    }

    public void Submit(RequestId id, OperationBody operation, TimeSpan wait, Action<OperationAnswer> answered) =>
        Ask(cluster => cluster.RequestOperation(answer => answered((OperationAnswer)answer), id, operation, wait));

    public void ReadState(TimeSpan wait, Action<MetaConfirmation> answered) =>
        Ask(cluster => cluster.AskState(answer => answered((MetaConfirmation)answer), wait));

    public void Propose(MetaCommand change) => Ask(cluster => cluster.Propose(change));

    public void Confirmed(MetaRead read, MetaState state) =>
        Run(_core.TellCluster(cluster => cluster.Confirmed(read.Asker, read.Question, state)));

    public void Reported(ReplicaReport report) => Run(_core.Reported(report));

    public void Applied(MetaState state)
    {
        _applied = state;
        Run(_core.Applied(state));
    }

    public void Receive(NodePacket packet)
    {
        if (packet is NodePacket.Hello hello)
        {
            Hear(hello);
        }
        else if (Links.Hears(packet.From) && (!IsStopped || packet is NodePacket.AskReport or NodePacket.Goodbye))
        {
            Read(packet);
        }
    }

    /// <summary>What this node tells a recovery, without the findings of its replicas.</summary>
    public NodeSurvey Survey() => new(
        _node.Identity,
        _core.Entry.ExitReason is null ? _node.Directory.Bootstrap?.Cluster : null,
        Meta,
        [.. Links.There],
        [.. Replicas.All.Select(replica => ReplicaSurvey.Of(_node.Name, replica))]);

    public void CarryOut(RecoveryOrders orders)
    {
        foreach (var halt in orders.Halts)
        {
            Tell(halt.Group, shell => shell.Halt(halt));
        }

        if (orders.State is { } state && RecoveryRecord.IsLater(state, Meta))
        {
            Run(_core.Recovered(state));
        }
    }

    /// <summary>What this node tells the controller about itself.</summary>
    public NodeFacts Facts() => new(_node.Name)
    {
        Disk = _node.DiskReport,
        FeatureLevel = _setup.Host.FeatureLevel,
        LevelWait = _core.Cluster.LevelWait,
        ReplicasWanted = _world.Cluster!.Settings is { GroupsAuto: true } settings ? settings.ReplicationFactor : 0,
        PeerAddresses = [.. Links.There.Select(peer => KeyValuePair.Create(peer, _world.NodeOf(peer).Record.Address))],
        Replicas = [.. ReplicaRows.Of(Replicas).Select(ReplicaRows.FactsOf)],
        ShardRates = _world.Skew?.RatesAt(_node) ?? [],
    };

    private void Ask(Action<ClusterNode<Action<object>>> input) => Post(() => Run(_core.TellCluster(input)));

    private void Hear(NodePacket.Hello hello)
    {
        var (call, joins) = (hello.AsCall(_node.Name), false);
        if (call is not null)
        {
            Run(_core.TellEntry(entry => joins = entry.HandleCall(call)));
        }

        if (joins && IsRunning)
        {
            Links.Connect(hello.From);
        }

        var before = StopOf(hello.From);
        if (IsRunning && Links.Hear(hello, isOpen: _core.Entry.ExitReason is null || IsStopped) && !hello.IsClient)
        {
            Run(_core.PeerSeen(hello.Identity, call));
        }

        if (StopOf(hello.From) != before)
        {
            Run(_core.TellCluster(cluster => cluster.CheckDeparture()));
        }
    }

    private (bool IsStopping, LastPointStep Step) StopOf(NodeName peer) =>
        (Links.Stopping.Contains(peer), Links.LastPoint.GetValueOrDefault(peer));

    private void Read(NodePacket packet)
    {
        switch (packet)
        {
            case NodePacket.Bootstrap bootstrap:
                var record = BootstrapCodec.Decode(bootstrap.Record);
                Run(_core.TellEntry(entry => entry.BootstrapReceived(bootstrap.From, record)));
                break;
            case NodePacket.Meta { Kind: ClusterMessageKind.State } when _world.Time.Now < _setup.MissesStatesUntil:
                break;
            case NodePacket.Meta message:
                Run(_core.TellCluster(cluster => cluster.Receive(message.From, message.Kind, message.Body)));
                break;
            case NodePacket.Goodbye goodbye:
                Links.Hear(goodbye);
                Run(_core.PeerLost(goodbye.From));
                break;
            case NodePacket.AskReport:
                Links.Send(packet.From, new NodePacket.Report(Facts()));
                break;
            case NodePacket.Report report:
                Run(_core.RecordReport(report.Facts));
                break;
            case NodePacket.HandOver order:
                Tell(order.Move.Group, shell => shell.HandOver(order.Move.To));
                break;
            default:
                throw new InvalidOperationException($"no case for {packet.GetType().Name}");
        }
    }

    private void Close(Action<ShutdownDecision> closed)
    {
        if (BackUp is not null)
        {
            Run(_core.TellCluster(cluster => cluster.AllowLastPoint()));
        }

        var verdict = _core.CheckShutdown();
        if (verdict.MustWait)
        {
            After(BusyInterval, () => Close(closed));
            return;
        }

        _world.Trace.Line($"{_node.Name}", $"closes. {verdict.Problem}");
        Run(_core.Close());
        closed(verdict);
    }

    private void Tick()
    {
        _core.Entry.Histories.Tick(_world.Cluster!.TimeOfDay, Replicas.KnowsLeader, writtenAt: 0);
        Run(_core.Tick());
        if (IsRunning && Meta is { } meta)
        {
            Links.Update(meta, IsDrained);
        }

        if (IsRunning)
        {
            _world.Cluster!.Discover(Links);
        }
    }

    /// <summary>Ends early if the process dies.</summary>
    private void Run(IEnumerable<NodeEffect> effects)
    {
        using var next = effects.GetEnumerator();
        while (IsRunning && next.MoveNext())
        {
            CarryOut(next.Current);
        }
    }

    private void CarryOut(NodeEffect effect)
    {
        switch (effect)
        {
            case NodeEffect.OfReplicas { Effect: var ofReplicas }:
                _shells.CarryOut(ofReplicas);
                break;
            case NodeEffect.OfEntry or NodeEffect.OfCluster or NodeEffect.SaveBootstrap when !_node.Lives():
                break;
            case NodeEffect.OfEntry { Effect: var ofEntry }:
                CarryOut(ofEntry);
                break;
            case NodeEffect.OfCluster { Effect: var ofCluster }:
                _world.Time.Step();
                CarryOut(ofCluster);
                break;
            case NodeEffect.SaveBootstrap save:
                save.IsSaved = !SaveFails();
                _node.Directory.Bootstrap = save.IsSaved ? save.Record : _node.Directory.Bootstrap;
                break;
            case NodeEffect.SaveState save:
                save.IsSaved = _node.Lives() && SaveState(save.Bytes);
                break;
            case NodeEffect.Connect { State: var state }:
                _world.Trace.Line($"{_node.Name}", $"follows state {state.Version}: {Describe(state)}");
                _world.Checks.Followed(_node.Name, state);
                MetaCheck.Durable(_node.Name, state, _applied, _node.Directory.SavedMeta);
                Links.Update(state, IsDrained);
                break;
            case NodeEffect.TellReplicas { State: var state }:
                Keeper?.Update(state);
                _shells.Shells.ToList().ForEach(shell => Post(shell.Learned));
                break;
            case NodeEffect.Route { State: var state } when !_world.Checks.Meta.IsOfSecondCluster(state):
                DeploymentCheck.Serves(_node, state);
                break;
            case NodeEffect.Publish { State: var state }:
                // A node that has not entered the cluster yet serves nobody, and begins anew after a restart.
                if (_node.Directory.Bootstrap is not null && _isSaved && _world.Checks.AreOn)
                {
                    _world.Checks.Meta.Access.Enforced(_node.Record, state.Access);
                }

                break;
            case NodeEffect.Elected elected when elected.Group == MetaState.MetaGroup && Meta is { } known:
                Keeper?.Elected(known);
                break;
            case NodeEffect.DirectSoon when !_directsSoon:
                _directsSoon = true;
                After(BusyInterval, () =>
                {
                    _directsSoon = false;
                    Run(_core.Reconcile());
                });
                break;
            case NodeEffect.SayGoodbye:
                Links.AllNodes.ToList().ForEach(
                    peer => Links.Send(peer, new NodePacket.Goodbye(_node.Name, _world.Time.Now)));
                _node.Crash();
                break;
            case NodeEffect.Elected or NodeEffect.DirectSoon or NodeEffect.Admit or NodeEffect.Route:
                // The regions of these worlds are on client nodes, and find the leaders by themselves.
                break;
            default:
                throw new InvalidOperationException($"no case for {effect.GetType().Name}");
        }
    }

    private void CarryOut(BootstrapEffect effect)
    {
        _world.Trace.Line($"{_node.Name}", $"{effect}");
        switch (effect)
        {
            case SendBootstrap send:
                Links.Send(send.To, new NodePacket.Bootstrap(_node.Name, BootstrapCodec.Encode(send.Record)));
                break;
            case Bootstrapped { Record: var record }:
                _world.Checks.Meta.Entered(_node.Name, record.Cluster);
                Links.Enter(record);
                break;
            case ClusterIsThere or NodeIsDrained:
                // The product only logs these.
                break;
            case HistoryEffect when !_world.Checks.AreOn:
                // Only a recovery or a lost voter makes a second history in these worlds.
                _node.Directory.History = _core.Entry.Histories.Own;
                break;
            default:
                throw new PropertyViolation(
                    Property.MetaState, $"{_node.Name} is set up correctly, and yet reports {effect}");
        }
    }

    private void CarryOut(ClusterEffect effect)
    {
        switch (effect)
        {
            case ClusterEffect.Tell tell:
                Links.Send(tell.To, new NodePacket.Meta(_node.Name, tell.Kind, tell.Body));
                break;
            case ClusterEffect.Propose propose:
                _world.Trace.Line($"{_node.Name}", $"proposes {MetaCommandCodec.Decode(propose.Command)}");
                var command = _world.Cluster!.Upgrade.AsWrittenAt(_setup.Host.FeatureLevel, propose.Command);
                Tell(MetaState.MetaGroup, shell => shell.Propose(command));
                break;
            case ClusterEffect.Confirm confirm:
                Tell(MetaState.MetaGroup, shell => shell.Confirm(new MetaRead(confirm.Asker, confirm.Question)));
                break;
            case ClusterEffect.Save save:
                _isSaved = SaveState(save.Bytes);
                break;
            case ClusterEffect.SaveLevelWait save:
                _node.Directory.LevelWait = save.Waited;
                break;
            case ClusterEffect.ReplaceController { Term: var term }:
                _controller = term is { } led
                    ? new ControllerCore(_node.Name, led, _world.Cluster!.Settings, spreadsLeaders: true)
                    : null;
                break;
            case ClusterEffect.TellController tell:
                TellController(_controller!, tell.Input);
                break;
            case ClusterEffect.AskReports:
                Links.There.ToList().ForEach(peer => Links.Send(peer, new NodePacket.AskReport(_node.Name)));
                break;
            case ClusterEffect.HandOver order when order.From == _node.Name:
                Tell(order.Move.Group, shell => shell.HandOver(order.Move.To));
                break;
            case ClusterEffect.HandOver order:
                Links.Send(order.From, new NodePacket.HandOver(_node.Name, order.Move));
                break;
            case ClusterEffect.Arrived:
                _node.Directory.IsNew = false;
                break;
            case ClusterEffect.AnnounceLastPoint { Step: var step }:
                Post(() =>
                {
                    _world.Trace.Line($"{_node.Name}", $"is at the step {step} of the last point");
                    Links.OwnStep = step;
                    _shells.Shells.ToList().ForEach(shell => shell.Learned());
                    Links.GreetAll();
                });
                break;
            case ClusterEffect.TakeLastPoint:
                Post(() => BackUp!(isPublished => Ask(cluster => cluster.LastPointEnded(isPublished))));
                break;
            case ClusterEffect.Warn warn:
                _world.Trace.Line($"{_node.Name}", warn.Text);
                break;
            case ClusterEffect.Explain explain:
                _world.Trace.Line($"{_node.Name}", explain.Text);
                _world.Skew?.Moves.Add((_world.Time.Now, explain.Text));
                break;
            case ClusterEffect.AnswerOperation<Action<object>> answer:
                answer.Asker(answer.Answer);
                break;
            case ClusterEffect.AnswerState<Action<object>> answer:
                answer.Asker(answer.Answer);
                break;
            default:
                throw new InvalidOperationException($"no case for {effect.GetType().Name}");
        }
    }

    /// <summary>The controller is an actor of its own, so its input and its answer both take time.</summary>
    private void TellController(ControllerCore controller, ControllerInput input) => Post(() =>
    {
        if (controller.Handle(input) is { } output)
        {
            Post(() => Run(controller == _controller ? _core.ControllerAnswered(output) : []));
        }
    });

    /// <returns>False if the disk has refused the state, or the process has died.</returns>
    private bool SaveState(ReadOnlyMemory<byte> state)
    {
        if (SaveFails())
        {
            return false;
        }

        _node.Directory.SavedMeta = state;
        return _node.Lives();
    }

    private bool SaveFails() => _world.TakesLoad && _setup.Random.Chance(_world.Scenario.Cluster!.SaveErrorPercent);

    /// <summary>Does nothing if the group's replica on this node is down.</summary>
    private void Tell(GroupId group, Action<ReplicaShell> message)
    {
        if (Replicas.Find(group)?.Actor is { } shell)
        {
            Post(() => message(shell));
        }
    }

    private void After(TimeSpan delay, Action step) =>
        _world.Time.After(_node.Clock.True(delay), _node.OfThisBoot(step));

    private void Every(TimeSpan interval, Action step) => After(interval, () =>
    {
        Every(interval, step);
        step();
    });
}
