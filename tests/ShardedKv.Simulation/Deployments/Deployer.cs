using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Scenarios;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Deployments;

/// <summary>
/// An operator that adds, replaces, restarts, wipes, drains and removes hosts in a random order. It knows nothing of
/// replicas or faults, and destroys a disk whenever the product's health, or the answer to a drain, allows that.
/// </summary>
/// <remarks>Each step is an iterator, which yields what the operator waits for before it goes on.</remarks>
internal sealed class Deployer
{
    /// <summary>The cluster is not scaled out beyond this size, because each node makes the world slower.</summary>
    private const int NodesMax = 6;

    private const int SmallNodesMax = 4;

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(100);

    /// <summary>Shorter than the longest <see cref="MemberProfile.ReplaceAfter"/>, which a rollout must not need.
    /// </summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(60);

    private readonly World _world;
    private readonly DeploymentProfile _profile;
    private readonly SeededRandom _random;
    private readonly DeploymentCheck _check;
    private SimulatedNode? _draining;
    private Wait? _wait;
    private TimeSpan _waitingSince;
    private bool _isCalm;

    public Deployer(World world, DeploymentProfile profile)
    {
        (_world, _profile, _random) = (world, profile, world.Source("deployer"));
        Hosts = new Hosts(world, _random);
        _check = new DeploymentCheck(world, Hosts);
    }

    public Hosts Hosts { get; }

    /// <summary>How many nodes may go without a successor.</summary>
    private int Surplus => Hosts.Running.Count - (_profile.IsSmall ? 1 : _world.Scenario.Replicas);

    private Wait Healthy =>
        new("a healthy cluster", _world.Scenario.Members!.ReplaceAfter + WaitMax, () => Hosts.AreHealthy);

    public void Begin()
    {
        var script = Script().GetEnumerator();
        _world.Time.Every(Look, () =>
        {
            _check.Look();
            Hosts.RenewDrained(except: _draining);
            while (_wait?.IsOver() != false)
            {
                (_wait, _waitingSince) = (script.MoveNext() ? script.Current : null, _world.Time.Now);
                if (_wait is null)
                {
                    break;
                }

                _world.Trace.Line("deployer", $"waits for {_wait.For}");
            }

            return true;
        });
    }

    /// <summary>Runs the remaining steps after the faults have ended.</summary>
    /// <exception cref="PropertyViolation">The operator waits in vain, or a calm cluster misbehaves.</exception>
    public void Finish()
    {
        _world.TakesLoad = false;
        _world.SetCalm(true);
        (_isCalm, _waitingSince) = (true, _world.Time.Now);
        while (_wait is { } wait)
        {
            if (!_world.Time.RunUntil(_waitingSince + wait.Max, () => !ReferenceEquals(_wait, wait)))
            {
                var healths = Hosts.Running.Select(node => $"{node.Name} is {Hosts.HealthOf(node)}");
                throw new PropertyViolation(
                    Property.Deployment, $"the operator waits in vain for {wait.For}; {string.Join("; ", healths)}");
            }
        }

        _check.Ended(_random);
    }

    private static Wait Ready(SimulatedNode node) =>
        new($"{node.Name} to be ready", WaitMax, () => Hosts.HealthOf(node) is NodeHealth.Serving);

    private static Wait Ended(params Shutdown[] shutdowns) =>
        new("nodes to stop", WaitMax, () => shutdowns.All(shutdown => shutdown.IsOver));

    private IEnumerable<Wait> Script()
    {
        yield return new Wait("the founders", WaitMax, () => Hosts.Running.All(node => Ready(node).IsOver()));
        foreach (var wait in Enumerable.Range(0, _profile.Steps).SelectMany(_ => NextStep()))
        {
            yield return wait;
        }

        yield return new Wait("the end of the faults", WaitMax, () => _isCalm && !Hosts.IsAnyStopping);
        while (Hosts.Running.FirstOrDefault(node => _world.Cluster!.Upgrade.Old.Contains(node.Name)) is { } old)
        {
            foreach (var wait in Restart(old))
            {
                yield return wait;
            }
        }

        yield return Healthy;
    }

    private IEnumerable<Wait> NextStep() => _profile.IsSmall ? NextSmallStep() : _random.Next(12) switch
    {
        0 => Restart(_random.Pick(Hosts.Running)),
        1 => _random.Chance(50) ? Restart([.. Hosts.Running]) : Wipe(),
        2 or 3 when Hosts is { Forgotten: { } forgotten, Running.Count: < NodesMax } => [Ready(Hosts.Start(forgotten))],
        4 or 5 => Drain(_random.Pick(Hosts.Running)),
        6 or 7 or 8 when Surplus > 0 => _profile.AreTemporary && _random.Chance(70) ? HandOver() : ScaleIn(),
        6 or 7 when Hosts.Running.Count < NodesMax => ScaleOut(),
        _ => RollOut(),
    };

    private IEnumerable<Wait> NextSmallStep() => _random.Next(12) switch
    {
        0 => Restart(_random.Pick(Hosts.Running)),
        1 => Restart([.. Hosts.Running]),
        2 when Hosts is { Forgotten: { } forgotten, Running.Count: < SmallNodesMax } => [Ready(Hosts.Start(forgotten))],
        3 or 4 when Hosts.Running.Count == 2 => LoseStandby(),
        3 when Hosts.Running.Count > 2 => Wipe(),
        5 or 9 or 10 when Hosts is { Running.Count: 2, OnlyVoter: not null, HasSpace: true } => KillAtPromotion(),
        >= 5 and <= 8 when Hosts.Running.Count > 1 => Leave(_random.Pick(Hosts.Running)),
        < 10 when Hosts.Running.Count < SmallNodesMax => ScaleOut(),
        _ => ReplaceInOrder(),
    };

    /// <summary>The status names the node that does not vote. The other one must serve without it.</summary>
    private IEnumerable<Wait> LoseStandby()
    {
        yield return Healthy;
        var status = Hosts.Status;
        var node = Hosts.Running.FirstOrDefault(node => status is { VotingNodes.Count: 2 } && status.Draining().IsEmpty
            && status.Placements.Values.All(group => group.Standbys.Any(standby => standby.Node == node.Name)));
        if (node is not null)
        {
            yield return Ended(Hosts.Stop(node, isKilled: _random.Chance(60), isRemoved: true));
            yield return Ready(Hosts.Running[0]);
        }
    }

    /// <summary>A third host joins, and either standby dies on the way to three voters.</summary>
    private IEnumerable<Wait> KillAtPromotion()
    {
        yield return Healthy;
        if (Hosts.OnlyVoter is not { } voter)
        {
            yield break;
        }

        Hosts.Add();
        var victim = _random.Pick([.. Hosts.Running.Where(node => node != voter)]);
        var promotions = new Promotions(_world, Hosts);
        promotions.KillAfter(_random.Next((Promotions.StepsPerGroup * _world.Groups.Count) + 1), victim);
        yield return new Wait($"all groups to go on without {victim.Name}", WaitMax, promotions.AreAllServed);
        OperationAnswer? answer = null;
        if (_random.Chance(40))
        {
            _world.Cluster!.Operator.Submit(new Drain([victim.Name]), final => answer = final);
            yield return new Wait($"the drain of {victim.Name}", WaitMax, () => answer is not null);
        }

        if (answer is OperationAnswer.Done)
        {
            Hosts.Remove(victim);
        }
        else
        {
            Hosts.Start(victim);
        }

        yield return Healthy;
    }

    /// <summary>A rollout that takes no vote away by force, as one or two hosts need it.</summary>
    private IEnumerable<Wait> ReplaceInOrder()
    {
        var (old, isSingle) = (_random.Pick(Hosts.Running), Hosts.Running.Count == 1);
        yield return new Wait("a free name", WaitMax, () => Hosts.HasSpace);
        yield return Ready(Hosts.Add());
        foreach (var wait in isSingle && !_profile.AreTemporary && _random.Chance(80) ? SwitchOver(old) : Leave(old))
        {
            yield return wait;
        }
    }

    /// <summary>Stops a lasting host without a drain. If a fault has left it with a vote, it is started again.
    /// </summary>
    private IEnumerable<Wait> SwitchOver(SimulatedNode old)
    {
        yield return Ended(Hosts.Stop(old));
        if (Hosts.OnlyVoter is null)
        {
            Hosts.Start(old);
        }
        else
        {
            Hosts.Remove(old);
        }
    }

    private IEnumerable<Wait> Leave(SimulatedNode node) =>
        _profile.AreTemporary && _random.Chance(70) ? HandOver([node]) : Drain(node);

    /// <summary>Waits for nothing but the readiness of each new host.</summary>
    private IEnumerable<Wait> RollOut()
    {
        var overlaps = _random.Chance(_profile.AreTemporary ? 70 : 30);
        foreach (var old in _random.Shuffled(Hosts.Running).Take(1 + _random.Next(4)))
        {
            yield return new Wait("a free name", WaitMax, () => Hosts.HasSpace);
            yield return Ready(Hosts.Add());
            var shutdown = Hosts.Stop(old, isKilled: _random.Chance(30), isRemoved: true);
            if (!overlaps)
            {
                yield return Ended(shutdown);
            }
        }
    }

    private IEnumerable<Wait> ScaleOut()
    {
        var added = new List<SimulatedNode>();
        var (nodesMax, more) = _profile.IsSmall ? (SmallNodesMax, 25) : (NodesMax, 60);
        while (Hosts.HasSpace && Hosts.Running.Count < nodesMax && (added.Count == 0 || _random.Chance(more)))
        {
            added.Add(Hosts.Add());
        }

        return added.Select(Ready);
    }

    private IEnumerable<Wait> ScaleIn()
    {
        yield return Healthy;
        var node = _random.Pick(Hosts.Running);
        yield return Ended(Hosts.Stop(node, isKilled: _random.Chance(30), isRemoved: true));

        // A script that drains the node may come before or after the cluster has replaced it.
        var isWanted = _random.Chance(50);
        if (isWanted && _random.Chance(50))
        {
            yield return Healthy;
        }

        while (Hosts.Status is null || isWanted)
        {
            OperationAnswer? answer = null;
            _world.Cluster!.Operator.Submit(new Drain([node.Name]), final => answer = final);
            yield return new Wait($"the drain of {node.Name}", WaitMax, () => answer is not null);
            isWanted = false;
        }
    }

    private IEnumerable<Wait> HandOver() => HandOver(_random.Shuffled(Hosts.Running)
        .Take(_random.Chance(60) ? Surplus : 1));

    /// <summary>Stops temporary nodes at once. One that does not end cleanly is started again.</summary>
    private IEnumerable<Wait> HandOver(IEnumerable<SimulatedNode> nodes)
    {
        Shutdown[] shutdowns = [.. nodes.Select(node => Hosts.Stop(node))];
        yield return Ended(shutdowns);
        foreach (var shutdown in shutdowns)
        {
            if (shutdown.IsClean)
            {
                Hosts.Remove(shutdown.Node);
            }
            else
            {
                Hosts.Start(shutdown.Node);
            }
        }
    }

    /// <summary>A drain that leaves too few nodes is refused or has to be cancelled. Others are cancelled by chance.
    /// </summary>
    private IEnumerable<Wait> Drain(SimulatedNode node)
    {
        OperationAnswer? answer = null;
        var (cancels, cancelAt) = (Surplus <= 0 || _random.Chance(30), _world.Time.Now + _random.UpTo(10 * Look));
        var id = _world.Cluster!.Operator.Submit(new Drain([node.Name]), final => answer = final);
        _draining = node;
        yield return new Wait("a moment", WaitMax, () => _world.Time.Now >= cancelAt);
        while (cancels && answer is null)
        {
            var isAnswered = false;
            _world.Cluster.Operator.Submit(new Cancel(id), _ => isAnswered = true);
            yield return new Wait("the cancellation", WaitMax, () => isAnswered);
            cancels = Surplus <= 0;
        }

        yield return new Wait($"the drain of {node.Name}", WaitMax, () => answer is not null);
        _draining = null;
        if (answer is OperationAnswer.Done && Surplus > 0)
        {
            yield return Ended(Hosts.Stop(node, isRemoved: true));
        }
    }

    private IEnumerable<Wait> Restart(params SimulatedNode[] nodes)
    {
        yield return Ended([.. nodes.Select(node => Hosts.Stop(node))]);
        Array.ForEach(nodes, node => Hosts.Start(node));
        foreach (var node in nodes)
        {
            yield return Ready(node);
        }
    }

    private IEnumerable<Wait> Wipe()
    {
        yield return Healthy;
        var node = _random.Pick(Hosts.Running);
        yield return Ended(Hosts.Stop(node, isKilled: _random.Chance(50)));
        node.Wipe();
        yield return Ready(Hosts.Start(node));
    }
}
