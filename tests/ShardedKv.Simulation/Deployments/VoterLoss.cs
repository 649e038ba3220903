using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Recoveries;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Deployments;

/// <summary>Ends a world whose cluster has one voter: all hosts restart in any order, and the voter without its disk.
/// It must not go on serving an empty store, no replica may be deleted, and the recovery that health names must bring
/// back every key.</summary>
/// <remarks>The other checks assume one cluster that loses nothing, so they must have ended.</remarks>
internal sealed class VoterLoss(World world, Hosts hosts)
{
    private const string Advice = "skv recover";

    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(3);

    /// <summary>An empty node listens for an existing cluster before it founds one.</summary>
    private static readonly TimeSpan TimeToFound = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(120);

    private readonly SeededRandom _random = world.Source("voter loss");

    public void Run()
    {
        var voter = hosts.OnlyVoter;
        var survivors = world.Nodes
            .Where(node => node != voter && node is { IsUp: true, IsAway: false, Shells.Count: > 0 }).ToList();
        if (voter is null || survivors.Count == 0)
        {
            return;
        }

        var ledger = WriteKeys();

        // A read-only node may have been cut off meanwhile. It then learns nothing, and cannot name the recovery.
        survivors.RemoveAll(node => node.IsAway);
        if (survivors.Count == 0)
        {
            return;
        }

        world.Checks.SwitchOff();
        world.Nodes.ToList().ForEach(node => node.Crash());
        voter.Wipe();
        Restart(voter, survivors);
        Recover(survivors);
        voter.BeReplaced();
        Until($"{voter.Name} does not join the recovered cluster", () => Hosts.HealthOf(voter) is NodeHealth.Serving);
        ledger.Audit(new HashSet<ShardId>());
    }

    private static void Must(bool condition, string sentence)
    {
        if (!condition)
        {
            throw new PropertyViolation(Property.Deployment, sentence);
        }
    }

    private static List<ReplicaId> HeldBy(IEnumerable<SimulatedNode> nodes) =>
        [.. nodes.SelectMany(node => node.Directory.Replicas).Select(disk => disk.Replica)];

    /// <summary>The survivors get all of these keys, so that the recovery has no excuse for losing one.</summary>
    private Ledger WriteKeys()
    {
        var ledger = new Ledger(world, _random);
        world.TakesLoad = true;
        ledger.Begin();
        Pass(Moment / 6);
        world.TakesLoad = false;
        Pass(Moment);
        new Settling(world).Run();

        // A power failure takes what has not been synced.
        Pass(Moment);
        return ledger;
    }

    /// <summary>The voter founds a cluster if it is the only bootstrap node, and otherwise waits to be admitted.
    /// </summary>
    private void Restart(SimulatedNode voter, List<SimulatedNode> survivors)
    {
        var (cluster, founds, held) = (world.Cluster!, _random.Chance(75), HeldBy(survivors));
        cluster.Survivors = [.. survivors.Select(node => node.Name)];
        (cluster.SecondFounder, world.Checks.Meta.MayHaveSecondCluster) = (founds ? voter.Name : null, founds);
        foreach (var node in _random.Shuffled(survivors.Append(voter)))
        {
            node.Start();
            Pass(_random.Chance(50) ? _random.UpTo(Moment) : TimeToFound);
            cluster.Downtime += _random.Chance(30) ? TimeSpan.FromDays(2) : TimeSpan.Zero;
            if (_random.Chance(30))
            {
                node.Crash();
                node.Start();
            }
        }

        var written = HeldBy([voter]);
        Until(
            $"{voter.Name} has lost its disk, and not every node says how to recover",
            () => Hosts.HealthOf(voter) is NodeHealth.NotServing { Reason: var reason }
                && reason.Contains(Advice, StringComparison.Ordinal)
                && survivors.TrueForAll(
                    node => node.Cluster?.HistoryFinding?.Remedy.Contains(Advice, StringComparison.Ordinal) == true));
        Pass(Moment);
        Must(!founds || voter.Cluster!.IsStopped, $"{voter.Name} serves an empty store");
        Must(!held.Except(HeldBy(survivors)).Any(), "a survivor deletes a replica");
        Must(!written.Except(HeldBy([voter])).Any(), $"{voter.Name} deletes a replica of its new cluster");
        cluster.SecondFounder = null;
    }

    private void Recover(List<SimulatedNode> survivors)
    {
        var rescuer = new Rescuer(world, _random, [.. survivors.Select(node => node.Name)], _ => { });
        rescuer.Round();
        world.Time.RunUntil(world.Time.Now + StepMax, () => rescuer.Outcome is not null);
        Must(rescuer.Outcome is RecoveryAnswer.Recovered, $"the recovery {rescuer.State}: {rescuer.Outcome}");
    }

    private void Until(string failure, Func<bool> condition)
    {
        for (var end = world.Time.Now + StepMax; !condition(); Pass(Moment / 10))
        {
            Must(world.Time.Now < end, failure);
        }
    }

    private void Pass(TimeSpan time) => world.Time.RunUntil(world.Time.Now + time, () => false);
}
