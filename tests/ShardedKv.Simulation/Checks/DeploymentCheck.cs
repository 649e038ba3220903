using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Deployments;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Checks;

/// <summary>
/// A node that was ready never becomes unready for lack of redundancy, and a temporary node that returns does not serve
/// by an old state. Once the cluster is calm, a restart copies nothing, a temporary node hands over everything, a
/// single lasting host can go as soon as its successor is ready, and the whole cluster stops without waiting.
/// </summary>
internal sealed class DeploymentCheck(World world, Hosts hosts)
{
    /// <summary>Enough to hand over leaderships and to hear that the others stop too.</summary>
    private static readonly TimeSpan StopMax = TimeSpan.FromMilliseconds(800);

    /// <summary>Enough to see that the standby does not stop too, and to give it the votes.</summary>
    private static readonly TimeSpan SwitchoverMax = TimeSpan.FromSeconds(8);

    /// <summary>A simulated store is copied within this time if nothing fails.</summary>
    private static readonly TimeSpan CopyMax = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan HealthyMax = TimeSpan.FromSeconds(30);

    private readonly HashSet<DirectoryId> _wereReady = [];

    /// <summary>Called when a temporary node has stopped without reporting a problem.</summary>
    public static void HandedOver(World world, SimulatedNode node)
    {
        var kept = node.Directory.Replicas.FirstOrDefault(disk =>
            world.Meta.Placements.GetValueOrDefault(disk.Group)?.Find(disk.Replica) is not null);
        Must(kept is null, $"{node.Name} is temporary, and stops without a word although {kept} is still placed");
    }

    /// <summary>Called when a node says that it is ready, or lets its region route requests.</summary>
    public static void Serves(SimulatedNode node, MetaState state)
    {
        Must(!state.IsBelowOldestLevel, $"{node.Name} serves at feature level {state.FeatureLevel}");
        Must(
            node.Cluster!.Setup is not { Host: { IsTemporary: true, IsRestarted: true } } setup
                || state.Version >= setup.CommittedVersion,
            $"{node.Name} has returned, and serves by a state that is older than its start");
    }

    /// <summary>Called several times a second.</summary>
    public void Look()
    {
        foreach (var node in world.Checks.AreOn ? hosts.Running : [])
        {
            var health = Hosts.HealthOf(node);
            if (health is NodeHealth.Serving)
            {
                if (_wereReady.Add(node.Directory.Incarnation))
                {
                    FirstReady(node);
                }

                Serves(node, node.Meta!);
            }
            else if (health is NodeHealth.NotServing { Reason: var reason })
            {
                Must(
                    !_wereReady.Contains(node.Directory.Incarnation)
                        || !reason.Contains("redundancy", StringComparison.Ordinal),
                    $"{node.Name} was ready, and is now {reason}");
            }
        }
    }

    /// <summary>Called when the faults and the operator's steps have ended.</summary>
    public void Ended(SeededRandom random)
    {
        Settle();
        var profile = world.Scenario.Deployments!;
        var staying = profile.IsSmall ? 1 : world.Scenario.Replicas;
        if (random.Chance(30))
        {
            Restart([.. hosts.Running]);
        }
        else if (!profile.AreTemporary && profile.HandOverMax > CopyMax
            && hosts is { Running: [var old], HasSpace: true })
        {
            var successor = hosts.Add();
            Within(HealthyMax, () => Hosts.HealthOf(successor) is NodeHealth.Serving, "the second host is not ready");
            hosts.Stop(old, isRemoved: true);
            Within(CopyMax, () => !hosts.IsAnyStopping, $"{old.Name} does not stop");
            Must(hosts.OnlyVoter == successor, $"{old.Name} takes a vote with it, although its successor was ready");
            Settle();
        }
        else if (!profile.AreTemporary)
        {
            var (node, next) = (random.Pick(hosts.Running), world.Meta.NextReplica);
            Restart([node]);
            Must(world.Meta.NextReplica == next, $"replicas are copied although {node.Name} was only restarted");
        }
        else if (profile.HandOverMax > CopyMax && hosts.Running.Count > staying)
        {
            Shutdown[] shutdowns =
            [
                .. random.Shuffled(hosts.Running).Skip(staying)
                    .Select(node => hosts.Stop(node, isRemoved: true)),
            ];
            world.Time.RunUntil(world.Time.Now + CopyMax, () => !hosts.IsAnyStopping);
            Must(shutdowns.All(one => one.IsClean), "temporary nodes of a calm cluster do not hand over everything");
            Settle();
        }
    }

    private static void Must(bool condition, string sentence)
    {
        if (!condition)
        {
            throw new PropertyViolation(Property.Deployment, sentence);
        }
    }

    /// <summary>A rollout stops a single host as soon as the second one is ready.</summary>
    private void FirstReady(SimulatedNode node)
    {
        var (meta, founders) = (node.Meta!, world.Nodes.Take(world.Scenario.Founders));
        if (meta.VotingNodes.Count == 2 && !founders.Contains(node) && meta.OldestPending() is null)
        {
            var lacking = meta.Members().Where(group => node.Directory.Find(group) is null).ToList();
            Must(lacking.Count == 0, $"{node.Name} is ready as the second node without {string.Join(", ", lacking)}");
        }
    }

    private void Restart(List<SimulatedNode> nodes)
    {
        var switchesOver = nodes is [var only] && only == hosts.OnlyVoter && hosts.Running.Count > 1;
        nodes.ForEach(node => hosts.Stop(node));
        Within(
            switchesOver ? SwitchoverMax : StopMax,
            () => !hosts.IsAnyStopping,
            $"the stop of {string.Join(", ", nodes.Select(node => node.Name))} waits for nothing");
        world.Time.RunUntil(world.Time.Now + StopMax, () => false);
        nodes.ForEach(node => hosts.Start(node));
        Settle();
    }

    private void Within(TimeSpan time, Func<bool> condition, string failure) =>
        Must(world.Time.RunUntil(world.Time.Now + time, condition), failure);

    private void Settle()
    {
        new Settling(world).Run();
        var end = world.Time.Now + HealthyMax;
        while (!hosts.AreHealthy)
        {
            Must(world.Time.Now < end, "the cluster has nothing left to do, and is not healthy");
            world.Time.RunUntil(world.Time.Now + StopMax, () => false);
        }
    }
}
