using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Faults;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Recoveries;

/// <summary>Destroys nodes of a busy cluster for good, recovers it with interruptions, replaces the nodes, and judges
/// what is left.</summary>
internal sealed class Disaster(World world)
{
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan SettlingMax = TimeSpan.FromSeconds(240);
    private static readonly TimeSpan ReturnTime = TimeSpan.FromSeconds(5);

    private readonly SeededRandom _random = world.Source("disaster");
    private readonly Ledger _ledger = new(world, world.Source("ledger"));
    private readonly HashSet<ShardId> _atRisk = [];

    public void Run()
    {
        _ledger.Begin();
        var nemesis = new Nemesis(world, world.Source("nemesis"));
        nemesis.Begin();
        Pass(world.Scenario.Duration);
        var members = world.Nodes.Where(IsMember).ToList();
        var lost = ChooseLost(members);
        var survivors = members.Except(lost).ToList();
        nemesis.End();
        Strike(lost, survivors);
        if (!Recover(survivors))
        {
            return;
        }

        CheckRoles(survivors);
        _ledger.IsRecovered = true;
        BringBack();
        Pass(TimeSpan.FromSeconds(2));
        world.TakesLoad = false;
        world.Cluster!.Operator.GiveUp();
        Settle();
        _ledger.Audit(_atRisk);
    }

    private bool IsMember(SimulatedNode node) =>
        node.Directory.Bootstrap is not null && !Registration.IsDue(world.Meta, node.Record)
        && world.Meta.Draining().Contains(node.Name) is false;

    /// <summary>If there are read-only nodes, half of the disasters take all voters, and a quarter take all but one.
    /// That one often lacks a group, which leaves a read-only node with the only copy.</summary>
    private List<SimulatedNode> ChooseLost(List<SimulatedNode> members)
    {
        var voters = _random.Shuffled(members.FindAll(node => !node.IsReadOnly));
        var count = _random.Next(Math.Min(2, voters.Count - 1), voters.Count);
        if (voters.Count == members.Count)
        {
            return [.. voters.Take(count)];
        }

        count = _random.Pick([voters.Count, voters.Count, voters.Count - 1, count]);
        var absent = _random.Shuffled(members.FindAll(node => node.IsReadOnly))
            .Skip(count == voters.Count ? 1 : 0).Where(_ => _random.Chance(30));
        return _random.Shuffled(voters.Take(count).Concat(absent));
    }

    /// <summary>Read-only survivors become voters if no voter survives, and only then.</summary>
    private void CheckRoles(List<SimulatedNode> survivors)
    {
        var hasVoter = survivors.Exists(node => !node.IsReadOnly);
        if (survivors.Find(node => node.IsReadOnly && Registration.IsPromoted(world.Meta, node.Record) == hasVoter)
            is { } wrong)
        {
            throw new PropertyViolation(
                Property.ReadOnly,
                hasVoter ? $"{wrong.Name} is promoted beside a voter" : $"{wrong.Name} is not promoted");
        }
    }

    private void Pass(TimeSpan time) => world.Time.RunUntil(world.Time.Now + time, () => false);

    /// <summary>The survivors are often cut off first, so that they lack writes, configurations and members.</summary>
    private void Strike(List<SimulatedNode> lost, List<SimulatedNode> survivors)
    {
        foreach (var (from, to) in survivors.Where(_ => _random.Chance(50))
            .SelectMany(_ => world.Nodes, (one, other) => (one, other)))
        {
            world.Network.Cut(from.Number, to.Number, true);
            world.Network.Cut(to.Number, from.Number, true);
        }

        Pass(_random.UpTo(TimeSpan.FromSeconds(4)));
        world.Checks.SwitchOff();
        world.Trace.Line("world", $"loses {string.Join(",", lost.Select(node => node.Name))} for good");

        // Nodes that have not joined yet could do so at any moment, and would then be survivors that no plan has.
        foreach (var node in world.Nodes.Except(survivors))
        {
            node.Crash();
        }

        // A read-only survivor that was away returns too late to catch up.
        foreach (var node in world.Nodes.Where(node => node.IsAway))
        {
            node.Absence = Absence.None;
            if (survivors.Contains(node))
            {
                node.Resume();
                node.Start();
            }
        }

        world.Network.Heal();
        world.SetCalm(true);
        world.DiskNews.End();
        survivors.ForEach(node => node.Repair());
        Pass(TimeSpan.FromSeconds(3));
    }

    /// <returns>False if too little is left, or if no group has lost its majority.</returns>
    private bool Recover(List<SimulatedNode> survivors)
    {
        // A node may have been drained or wiped while the others were cut off.
        survivors.RemoveAll(
            node => node.IsGone || node.Directory.Bootstrap is null || Registration.IsDrained(world.Meta, node.Record));
        world.Nodes.Except(survivors).ToList().ForEach(node => node.Crash());
        world.Cluster!.Survivors = [.. survivors.Select(node => node.Name)];
        if (survivors.Count == 0)
        {
            return false;
        }

        for (var interruptions = _random.Pick([0, 0, 1, 3]); interruptions > 0; interruptions--)
        {
            Rescuer[] rivals = [.. Enumerable.Range(0, _random.Pick([1, 1, 2])).Select(_ => Begin(survivors))];
            Pass(_random.UpTo(TimeSpan.FromMilliseconds(1_500)));
            var restarted = _random.Pick(survivors);
            restarted.Crash();
            Pass(_random.UpTo(TimeSpan.FromMilliseconds(500)));
            restarted.Start();
            Pass(_random.UpTo(TimeSpan.FromMilliseconds(500)));
            Array.ForEach(rivals, rival => rival.Interrupt());
        }

        const int runsMax = 6;
        for (var runs = 1; ; runs++)
        {
            var rescuer = Begin(survivors);
            world.Time.RunUntil(world.Time.Now + StepMax, () => rescuer.Outcome is not null);
            switch (rescuer.Outcome)
            {
                case RecoveryAnswer.Recovered:
                    return true;
                case RecoveryAnswer.Refused refused:
                    return world.Meta.Recovery is not null
                        && refused.Reason.Contains("no recovery is needed", StringComparison.Ordinal);
                case RecoveryAnswer.Unfinished when runs < runsMax:
                    break;
                default:
                    throw new PropertyViolation(Property.Liveness, $"the recovery {rescuer.State}: {rescuer.Outcome}");
            }
        }
    }

    private Rescuer Begin(List<SimulatedNode> survivors)
    {
        var rescuer = new Rescuer(world, _random, [.. survivors.Select(node => node.Name)], Confirm);
        rescuer.Round();
        return rescuer;
    }

    private void Confirm(RecoveryPlan plan)
    {
        if (plan.IncompleteShards.Concat(plan.EmptyShards).Except(plan.ShardsAtRisk).Any())
        {
            throw new PropertyViolation(Property.Recovery, $"a shard loses keys, and is not at risk in {plan}");
        }

        _atRisk.UnionWith(plan.ShardsAtRisk);
    }

    /// <summary>All nodes that are down first return with their data, also those that the survivors have never known.
    /// Each must stop as soon as it meets a survivor, and may delete only what its own history has removed.</summary>
    private void BringBack()
    {
        var recovered = world.Meta;
        var down = world.Nodes.Where(node => !node.IsUp).ToList();
        var returned = down.Where(node => node is { IsGone: false, Directory.Bootstrap: not null })
            .Select(node => (Node: node, Held: HeldIn(node.Directory))).ToList();
        returned.ForEach(one => one.Node.Start());
        Pass(ReturnTime);
        foreach (var (node, held) in returned)
        {
            var isKnown = recovered.Recovery!.Bars(node.Name, node.Directory.Incarnation);
            var knowsSurvivor = node.Meta?.Nodes.Keys.Intersect(world.Cluster!.Survivors).Any() == true;
            if (held.Count > 0 && (node.Meta?.Recovery is not null || !held.All(replica => IsKept(node, replica))))
            {
                throw new PropertyViolation(Property.Recovery, $"{node.Name} was lost, and deletes its replicas");
            }

            if ((isKnown || (knowsSurvivor && held.Count > 0)) && node.Cluster is { IsStopped: false })
            {
                throw new PropertyViolation(Property.Recovery, $"{node.Name} was lost, and takes part again");
            }
        }

        down.ForEach(node => node.BeReplaced());

        // A node may have crashed while it was removing a replica, and has then forgotten the state that told it to.
        static List<HostedReplica> HeldIn(IReplicaRecords disk) =>
            [.. disk.Replicas.Where(one => !disk.IsLeaving(one))];

        static bool IsKept(SimulatedNode node, HostedReplica replica) =>
            node.Directory.Find(replica.Group)?.Replica == replica.Replica
            || node.Meta is not { } own || ReplicaRemovals.IsObsolete(own, replica);
    }

    private void Settle()
    {
        for (var end = world.Time.Now + SettlingMax; Missing() is { } missing; Pass(TimeSpan.FromMilliseconds(500)))
        {
            world.Nodes.Where(node => Registration.IsDrained(world.Meta, node.Record)).ToList()
                .ForEach(node => node.BeReplaced());
            if (world.Time.Now > end)
            {
                throw new PropertyViolation(Property.Liveness, $"long after the recovery, {missing}");
            }
        }
    }

    private string? Missing() =>
        world.Cluster!.Missing()
            ?? world.Meta.Placements.Keys.Select(MissingOf).FirstOrDefault(text => text is not null);

    private string? MissingOf(GroupId group)
    {
        var (meta, shells) = (world.Meta, world.Nodes.Select(node => node.Find(group)).OfType<ReplicaShell>().ToList());
        var placement = meta.Placements[group];
        var placed = Membership.Of(placement.Replicas.Select(replica => replica.Replica))
            .WithLearners(placement.ReadOnly.Select(replica => replica.Replica));
        var readOnly = world.Nodes.Where(node => meta.IsReadOnly(node.Name)).ToList();
        if (readOnly.Find(node => node.Find(group) is not { } own || !placed.Learners.Contains(own.Disk.Replica))
            is { } lacking)
        {
            return $"{lacking.Name} is read-only, and has no learner of {group}, which is placed at {placed}";
        }

        if (shells.Count < Math.Max(placed.Voters.Length, world.Scenario.Replicas) + readOnly.Count
            || shells.Any(shell => shell.Status.Membership != placed))
        {
            var members = string.Join("; ", shells.Select(shell => shell.Status.Membership));
            return $"{group} is placed at {placed}, and has {members}";
        }

        if (shells.Select(shell => (shell.Disk.Store.Applied, shell.Disk.Store.Hash)).Distinct().Count() > 1)
        {
            return $"the stores of {group} differ";
        }

        var assigned = meta.LastConfiguration().Shards.Where(shard => shard.Group == group)
            .Select(shard => shard.Shard);
        return shells[0].HoldsShards && shells[0].Machine.HandOffs is var view
            && (!view.IsClear || view.Recovery.IsHalted || !view.Serving.SequenceEqual(assigned.Order()))
                ? $"{group} serves {string.Join(",", view.Serving)}, with {view.Recovery}"
                : null;
    }
}
