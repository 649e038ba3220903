using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Scenarios;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Operations;

/// <summary>Adds and drains a world's read-only nodes, and keeps them away for longer than other faults do.</summary>
internal sealed class ReadOnlyOperator(World world, ReadOnlyProfile profile)
{
    /// <summary>The nodes that are there from the start get this time to join before the clients begin.</summary>
    private static readonly TimeSpan JoinTime = World.PlacementDelay + TimeSpan.FromSeconds(1);

    private static readonly TimeSpan PresenceMax = TimeSpan.FromSeconds(2);

    private static readonly Absence[] Absences =
        [Absence.Down, Absence.Paused, Absence.CutOff, Absence.CutOff, Absence.CutOffWithClients];

    private readonly SeededRandom _random = world.Source("read-only operator");
    private readonly SimulatedNode[] _nodes = [.. world.Nodes.Where(node => node.IsReadOnly)];

    public void Begin()
    {
        world.Network.Separates = (from, to) => IsCutOff(from, to) || IsCutOff(to, from);
        world.Time.RunUntil(world.Time.Now + JoinTime, () => false);
        Array.ForEach(_nodes, Schedule);
    }

    /// <summary>The faults are over. The nodes return, or stay away until <see cref="Finish"/>.</summary>
    public void EndFaults()
    {
        foreach (var node in _nodes)
        {
            // A long pause would overflow the node's backlog, and the clients must be able to finish their round.
            if (!profile.StayAway || node.Absence is Absence.Paused or Absence.CutOffWithClients)
            {
                Return(node);
            }

            if (profile.StayAway && !node.IsAway)
            {
                Leave(node, _random.Pick([Absence.Down, Absence.CutOff]));
            }
        }
    }

    /// <summary>The cluster has settled. The absent nodes return, and all must reach the voters' state.</summary>
    /// <exception cref="Checks.PropertyViolation">A read-only node does not catch up.</exception>
    public void Finish()
    {
        Array.ForEach(_nodes, Return);
        new Settling(world).Run();
        foreach (var shell in _nodes.SelectMany(node => node.Shells))
        {
            var voter = world.VotingNodes.Select(node => node.Find(shell.Disk.Group)).OfType<ReplicaShell>().First();
            Checks.ReadOnlyCheck.CaughtUp(shell.Disk, voter.Disk);
        }
    }

    private void Schedule(SimulatedNode node) =>
        world.Time.After(_random.UpTo(node.IsAway ? profile.AbsenceMax : PresenceMax), () =>
        {
            // Once a majority is lost, the disaster decides which nodes run.
            if (world.TakesLoad && world.Checks.AreOn)
            {
                Step(node);
                Schedule(node);
            }
        });

    private void Step(SimulatedNode node)
    {
        if (world.Meta.IsReadOnly(node.Name) && _random.Chance(profile.DrainPercent))
        {
            world.Cluster?.Operator.Submit(new Drain([node.Name]));
            world.Director?.Drain(node);
        }
        else if (node.IsAway)
        {
            Return(node);
        }
        else if (Registration.IsDrained(world.Meta, node.Record))
        {
            node.BeReplaced();
        }
        else
        {
            Leave(node, _random.Pick(Absences));
        }
    }

    private void Leave(SimulatedNode node, Absence absence)
    {
        world.Trace.Line($"{node.Name}", $"goes away: {absence}");
        node.Absence = absence;
        if (absence == Absence.Down)
        {
            node.Crash();
        }
        else if (absence == Absence.Paused)
        {
            node.Pause();
        }
    }

    private void Return(SimulatedNode node)
    {
        if (node.IsAway)
        {
            world.Trace.Line($"{node.Name}", "is no longer away");
            node.Absence = Absence.None;
            node.Resume();
            node.Start();
        }
    }

    /// <summary>Whether the first endpoint is on the far side of an absence, and the second one is not.</summary>
    private bool IsCutOff(int endpoint, int other)
    {
        var node = world.NodeAt(endpoint);
        return node.Absence switch
        {
            Absence.CutOff => endpoint == node.Number && other != endpoint && other < world.Nodes.Count,
            Absence.CutOffWithClients => world.NodeAt(other) != node,
            _ => false,
        };
    }
}
