using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Scenarios;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Operations;

/// <summary>The product's controller and g0's rules, with what nodes tell of themselves, of which some is old or missing, and one leadership after the other. And who wishes that
/// nodes go and come.</summary>
internal sealed class MemberDirection
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>A node that was not heard for longer is away.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(1);

    /// <summary>From a node's word to the controller that reads it, at most.</summary>
    private static readonly TimeSpan ReportDelay = TimeSpan.FromMilliseconds(300);

    private readonly World _world;
    private readonly MemberProfile _profile;
    private readonly SeededRandom _random;
    private readonly PlannerSettings _settings;
    private readonly Dictionary<NodeName, TimeSpan> _heard = [];
    private readonly ClusterController _controller;
    private Term _leadership = new(1);
    private int _requests;

    public MemberDirection(World world, MemberProfile profile)
    {
        (_world, _profile) = (world, profile);
        _random = world.Source("director");
        _settings = new PlannerSettings(
            new BootstrapRecord(State.Cluster, []), State.EpochHolder, State.ShardCount, world.Groups.Count, world.Scenario.Replicas, State.Limits)
        {
            ReplaceAfter = profile.ReplaceAfter,
            AwayAfter = TimeSpan.FromSeconds(1),
            GroupsAuto = profile.Even,
        };
        _controller = new ClusterController(new NodeName("controller"), _settings, spreadsLeaders: true);
        foreach (var node in world.Nodes.Where(node => !node.IsAway))
        {
            Register(node);
        }
    }

    /// <summary>Replicas that were replaced and removed.</summary>
    public long Removed { get; private set; }

    private MetaState State => _world.Placements.State;

    private MonotonicTime Now => new((long)_world.Time.Now.TotalMilliseconds);

    private IEnumerable<NodeName> There => _heard.Where(pair => _world.Time.Now - pair.Value < SilenceMax).Select(pair => pair.Key);

    /// <returns>Null: all members, nodes and leaders are as they should be.</returns>
    public string? Missing()
    {
        // By what is true now: the controller's own news may be seconds old.
        foreach (var node in _world.Nodes.Where(node => node is { IsUp: true, IsAway: false }))
        {
            _controller.RecordReport(FactsOf(node));
        }

        // A node that has just come back may lead only later: that is to be done, too.
        var (settings, facts) = (_settings with { Holder = State.EpochHolder }, _controller.Facts(State) with { BackFor = ControllerFacts.None.BackFor });
        return _world.Nodes.FirstOrDefault(node => node is { IsUp: true, HasRegistered: false }) is { } silent ? $"{silent.Name} has yet to tell of itself"
            : State.Draining() is { IsEmpty: false } draining ? $"{string.Join(", ", draining)} are being drained"
            : _world.Nodes.FirstOrDefault(node => node.IsUp && !State.Nodes.ContainsKey(node.Name) && node.Directory.Replicas.Any()) is { } drained ? $"{drained.Name} was drained and has replicas"
            : ControllerPlanner.Next(State, settings, facts) is { } next ? $"{next} is to be done"
            : LeaderSpread.Next(State, settings, facts) is { } move ? $"{move} is to be done"
            : null;
    }

    public void Begin()
    {
        _world.Time.Every(Pause, Direct);
        _world.Time.After(_random.UpTo(_profile.Pause), Wish);
    }

    /// <summary>g0 learns of a node as it is now; what was drained with this directory is refused.</summary>
    public void Register(SimulatedNode node)
    {
        _heard[node.Name] = _world.Time.Now;
        Apply(new RegisterNode(NewRequest(), node.Record));
    }

    public void Drain(SimulatedNode node) => Apply(new SubmitOperation(NewRequest(), new Drain([node.Name])));

    private bool Direct()
    {
        if (_world.TakesLoad && _random.Chance(1))
        {
            // Whoever leads g0 next knows what g0 knows, and nothing else.
            _leadership = _leadership.Next();
        }

        Hear();
        if (_controller.Observe(Now, _leadership, State, There))
        {
            Ask();
        }

        switch (_controller.Next(State, _settings.Bootstrap))
        {
            case ControllerStep.Propose next:
                Removed += Apply(next.Command) is PlacementChanged && next.Command is RemoveReplica ? 1 : 0;
                break;
            case ControllerStep.HandOver next:
                _world.NodeOf(next.From).Find(next.Move.Group)?.TransferLeadership(
                    next.Move.To, answer => _world.Trace.Line($"{next.Move.Group}", $"transfer to {next.Move.To}: {answer}"));
                break;
            default:
                break;
        }

        return true;
    }

    private MetaReply Apply(MetaCommand command)
    {
        var version = State.Version;
        var reply = _world.Placements.Apply(command);
        if (_world.Trace.IsOn)
        {
            _world.Trace.Line("meta", $"{command}: {reply}");
        }

        if (State.Version != version)
        {
            MembersCheck.Placed(State);
            _world.Checks.ReadOnly.Placed(State);
            _world.Tell();
        }

        return reply;
    }

    // In the end nothing is missed: whom nobody hears for long is replaced, and a world would never come to rest.
    private int HeardPercent => _world.TakesLoad ? 70 : 100;

    private IEnumerable<SimulatedNode> Audible() => _world.Nodes.Where(node =>
        node is { IsUp: true, IsPaused: false, IsAway: false } && _random.Chance(HeardPercent));

    private void Hear()
    {
        foreach (var node in Audible())
        {
            _heard[node.Name] = _world.Time.Now;
        }
    }

    private void Ask()
    {
        foreach (var node in Audible())
        {
            var facts = FactsOf(node);
            _world.Time.After(_random.UpTo(ReportDelay), () => _controller.RecordReport(facts));
        }
    }

    private NodeFacts FactsOf(SimulatedNode node) => new(node.Name)
    {
        Disk = _world.DiskNews.Reports.GetValueOrDefault(node.Name, DiskReport.Fine),
        FeatureLevel = FeatureLevels.Known,
        Replicas =
        [
            .. node.Shells.Select(shell => new ReplicaFacts(shell.Disk.Group, shell.Disk.Replica, shell.Status.Term, shell.Leads)
            {
                Members = shell.Fact?.Members,
                PlacementVersion = shell.Fact?.PlacementVersion ?? 0,
            }),
        ],
    };

    private void Wish()
    {
        if (!_world.TakesLoad)
        {
            return;
        }

        _world.Time.After(_random.UpTo(_profile.Pause), Wish);
        var node = _random.Pick(_world.VotingNodes);
        switch (_random.Next(4))
        {
            case 0 when _world.Operator.CanSpare(node) && _world.Operator.BearsLossOf(node):
                node.BeGone();
                break;
            case 1 when _world.Operator.CanSpare(node) || node.IsGone:
                Drain(node);
                break;
            case 2 or 3 when node.IsGone || !State.Nodes.ContainsKey(node.Name):
                node.BeReplaced();
                break;
            default:
                break;
        }
    }

    private RequestId NewRequest() => new(new Guid(++_requests, 1, 1, new byte[8]));
}
