using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;
using ShardedKv.Simulation.Failover;
using ShardedKv.Simulation.Network;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Cluster;

/// <summary>
/// What the product's node actor is to a node: one process's shell around <see cref="ClusterNode{TAsker}"/> and
/// <see cref="ClusterEntry"/>. It gives them the same inputs, in the same order.
/// </summary>
internal sealed class ClusterShell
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
    private readonly EntryShell _entry;
    private readonly ClusterNode<Action<object>> _cluster;
    private TimeSpan _lastMailAt;
    private bool _directsSoon;
    private bool _isSaved = true;

    public ClusterShell(World world, SimulatedNode node, HostedShells shells, NodeSetup setup)
    {
        (_world, _node, _shells, _setup) = (world, node, shells, setup);
        Replicas = shells.Replicas;
        Links = new NodeLinks(world, node);
        _entry = new EntryShell(world, node, setup, Links, Enter);
        _cluster = new ClusterNode<Action<object>>(
            node.Record,
            world.Cluster!.Settings,
            spreadsLeaders: true,
            () => new RequestId(setup.NewId()),
            firstQuestion: (long)(setup.Random.NextUInt64() >> 2),
            setup.Host);
    }

    public NodeSetup Setup => _setup;

    /// <summary>Whether the node's health says that it was drained.</summary>
    public bool IsDrained => _entry.Entry.Drained is not null;

    public NodeLinks Links { get; }

    /// <summary>Null until a member's renewal has come to this process.</summary>
    public SimulatedKeeper? Keeper { get; set; }

    public LocalReplicas<ReplicaShell> Replicas { get; }

    /// <summary>The newest state of the meta group that this process follows; null: none.</summary>
    public MetaState? Meta => _entry.Entry.Meta;

    private LocalReplica<ReplicaShell>? MetaReplica => Replicas.Find(MetaState.MetaGroup);

    public void Begin()
    {
        foreach (var first in _setup.BootstrapNodes)
        {
            Links.Connect(first);
        }

        _entry.Tick();
        if (_node.Directory is { Bootstrap: not null, SavedMeta: { } saved }
            && MetaStateCodec.Decode(saved) is var kept && _entry.See(kept))
        {
            Follow(kept);
        }

        Every(TickInterval, Tick);
        Every(NodeLinks.HelloInterval, () => Links.Tick().ToList().ForEach(_entry.Entry.PeerLost));
    }

    public NodeHealth Health()
    {
        See();
        var (entry, isMember) = (_entry.Entry, _node.Directory.Bootstrap is not null);
        return HealthRules.Of(Meta, isMember, entry.WaitingFor, Replicas.Leaderless, Replicas.Behind, entry.IsOver)
            .ForRollouts(_cluster.WaitingFor, _cluster.Fragility);
    }

    /// <summary>Announces the stop, and ends the process as soon as the product allows it.</summary>
    public void Stop(Action<DepartureVerdict> closed) => Post(() =>
    {
        _node.IsStopping = true;
        Links.GreetAll();
        Direct();
        After(_setup.Random.UpTo(StandDownMax), () => Close(closed));
    });

    /// <summary>Runs a step a little later and in order, like a message between a node's actors.</summary>
    public void Post(Action step)
    {
        var due = _world.Time.Now + _setup.Random.UpTo(MailDelayMax);
        _lastMailAt = due > _lastMailAt ? due : _lastMailAt;
        _world.Time.At(_lastMailAt, _node.OfThisBoot(step));
    }

    public void Submit(RequestId id, OperationBody operation, TimeSpan wait, Action<OperationAnswer> answered) =>
        Post(() => Ask(() => _cluster.Ask(answer => answered((OperationAnswer)answer), id, operation, wait)));

    public void ReadState(TimeSpan wait, Action<MetaConfirmation> answered) =>
        Post(() => Ask(() => _cluster.AskState(answer => answered((MetaConfirmation)answer), wait)));

    public void Propose(ReplaceAccess change) => Post(() => Ask(() => _cluster.Propose(change)));

    public void Confirmed(MetaRead read, MetaState state) =>
        Ask(() => _cluster.Confirmed(read.Asker, read.Question, state));

    public void Reported(ReplicaReport report)
    {
        if (_shells.Reported(report) && report.Group == MetaState.MetaGroup)
        {
            if (report.Status.Role == ReplicaRole.Leader && Meta is { } known)
            {
                Keeper?.Elected(known);
            }

            Direct();
        }
    }

    public void Follow(MetaState meta)
    {
        if (!_node.IsUp || !_entry.Entry.Follow(meta))
        {
            return;
        }

        _world.Trace.Line($"{_node.Name}", $"follows state {meta.Version}");
        _world.Checks.Followed(_node.Name, meta);
        Links.Follow(meta, _entry.Entry.Drained is not null);
        _shells.Follow(meta);
        Keeper?.Follow(meta);
        foreach (var shell in _shells.Shells)
        {
            Post(shell.Learned);
        }

        Input(() => _cluster.Follow(meta));

        // A node that has not entered the cluster yet serves nobody, and begins anew after a restart.
        if (_node is { IsUp: true, Directory.Bootstrap: not null } && _isSaved && _world.Checks.AreOn)
        {
            _world.Checks.Meta.Access.Enforced(_node.Record, meta.Access);
        }

        Direct();
    }

    public void Receive(NodePacket packet)
    {
        if (packet is NodePacket.Hello hello)
        {
            if (Links.Hear(hello, isOpen: _entry.Entry.IsOver is null) && !hello.IsClient)
            {
                _entry.See(hello.Identity);
                Input(() => _cluster.Greeted(hello.From, hello.Identity.Node.Incarnation));
            }
        }
        else if (Links.Has(packet.From))
        {
            Read(packet);
        }
    }

    /// <summary>What this node tells a recovery, without the findings of its replicas.</summary>
    public NodeSurvey Survey() => new(
        _node.Identity,
        _entry.Entry.IsOver is null ? _node.Directory.Bootstrap?.Cluster : null,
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
            CarryOut(new ClusterEffect.Adopt(state, MetaStateCodec.Encode(state)));
        }
    }

    /// <summary>What this node tells the controller about itself.</summary>
    public NodeFacts Facts() => new(_node.Name)
    {
        Disk = _node.DiskReport,
        FeatureLevel = _setup.Host.FeatureLevel,
        LevelWait = _cluster.LevelWait,
        ReplicasWanted = _world.Cluster!.Settings is { GroupsAuto: true } settings ? settings.ReplicationFactor : 0,
        Heard = [.. Links.There.Select(peer => KeyValuePair.Create(peer, _world.NodeOf(peer).Record.Address))],
        Replicas = [.. ReplicaRows.Of(Replicas).Select(ReplicaRows.FactsOf)],
        ShardRates = _world.Skew?.RatesAt(_node) ?? [],
    };

    private void Read(NodePacket packet)
    {
        switch (packet)
        {
            case NodePacket.Bootstrap bootstrap:
                _entry.Receive(bootstrap);
                break;
            case NodePacket.Meta { Kind: ClusterMessageKind.State } when _world.Time.Now < _setup.MissesStatesUntil:
                break;
            case NodePacket.Meta message:
                Input(() => _cluster.Receive(message.From, message.Kind, message.Body));
                break;
            case NodePacket.Goodbye goodbye:
                Links.Hear(goodbye);
                _entry.Entry.PeerLost(goodbye.From);
                break;
            case NodePacket.AskReport:
                Links.Send(packet.From, new NodePacket.Report(Facts()));
                break;
            case NodePacket.Report report:
                _cluster.Heard(report.Facts);
                break;
            case NodePacket.HandOver order:
                Tell(order.Move.Group, shell => shell.HandOver(order.Move.To));
                break;
            default:
                throw new InvalidOperationException($"no case for {packet.GetType().Name}");
        }
    }

    private void Close(Action<DepartureVerdict> closed)
    {
        See();
        var verdict = _cluster.Departure;
        if (verdict.MustWait)
        {
            After(BusyInterval, () => Close(closed));
            return;
        }

        _world.Trace.Line($"{_node.Name}", $"closes. {verdict.Problem}");
        Links.AllNodes.ToList().ForEach(peer => Links.Send(peer, new NodePacket.Goodbye(_node.Name, _world.Time.Now)));
        _node.Crash();
        closed(verdict);
    }

    private void Enter(BootstrapRecord record)
    {
        Links.Enter(record);
        _shells.Enter(record);
    }

    private void Tick()
    {
        _entry.Tick();
        _cluster.Links = _world.Links?.MapAt(_node.Number) ?? _cluster.Links;
        Input(_cluster.Tick);
        Direct();
        if (_node.IsUp && Meta is { } meta)
        {
            Links.Follow(meta, _entry.Entry.Drained is not null);
        }

        if (_node.IsUp)
        {
            _world.Cluster!.Discover(Links);
        }
    }

    private void See() => _cluster.See(new ClusterView(
        _node.Clock.Now,
        Links.There,
        Links.AllNodes,
        Links.Clients,
        MetaReplica?.AsMetaReplica(),
        _node.Directory.Bootstrap)
    {
        Stopping = Links.Stopping,
    });

    private void Direct() => Ask(() => _cluster.Direct(Facts));

    /// <summary>An input after which somebody may be waiting.</summary>
    private void Ask(Action input)
    {
        Input(input);
        if (_cluster.IsBusy && !_directsSoon)
        {
            _directsSoon = true;
            After(BusyInterval, () =>
            {
                _directsSoon = false;
                Direct();
            });
        }
    }

    /// <summary>The process may die before any effect.</summary>
    private void Input(Action input)
    {
        if (!_node.IsUp)
        {
            return;
        }

        See();
        input();
        while (_cluster.TryNextEffect(out var effect) && _node.Lives())
        {
            _world.Time.Step();
            CarryOut(effect);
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
                var command = RollingUpgrade.AsWrittenAt(_setup.Host.FeatureLevel, propose.Command);
                Tell(MetaState.MetaGroup, shell => shell.Propose(command));
                break;
            case ClusterEffect.Confirm confirm:
                Tell(MetaState.MetaGroup, shell => shell.Confirm(new MetaRead(confirm.Asker, confirm.Question)));
                break;
            case ClusterEffect.Adopt adopt:
                if (_entry.See(adopt.State) && _entry.Keep(adopt.Bytes))
                {
                    Follow(adopt.State);
                }

                break;
            case ClusterEffect.Save save:
                _isSaved = _entry.Keep(save.Bytes);
                break;
            case ClusterEffect.SaveLevelWait save:
                _node.Directory.LevelWait = save.Waited;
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
