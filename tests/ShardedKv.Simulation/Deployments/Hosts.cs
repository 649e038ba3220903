using ShardedKv.Actors.Status;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Cluster;
using ShardedKv.Simulation.Nodes;

namespace ShardedKv.Simulation.Deployments;

/// <summary>
/// The machines of a deployment. It starts and stops them, and shows the operator only what the product tells: each
/// node's health, the cluster's status, and how a shutdown ended.
/// </summary>
internal sealed class Hosts
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(50);

    private readonly World _world;
    private readonly SeededRandom _random;
    private readonly List<SimulatedNode> _running;
    private readonly Queue<SimulatedNode> _free;
    private TimeSpan _lastStopAt;
    private int _stopping;

    public Hosts(World world, SeededRandom random)
    {
        (_world, _random) = (world, random);
        _running = [.. world.Nodes.Take(world.Scenario.Founders)];
        _free = new Queue<SimulatedNode>(world.VotingNodes.Except(_running));
        foreach (var node in _free)
        {
            node.IsGone = true;
        }
    }

    /// <summary>The nodes that are meant to run, the oldest first. Faults may have brought them down.</summary>
    public IReadOnlyList<SimulatedNode> Running => _running;

    /// <summary>A host that was removed, and whose disk still exists by chance. Null if there is none.</summary>
    public SimulatedNode? Forgotten { get; private set; }

    public bool HasSpace => _free.Count > 0;

    public bool IsAnyStopping => _stopping > 0;

    /// <summary>The newest state that a running node shows. Null if none answers.</summary>
    public MetaState? Status => _running.Select(node => node.Meta).MaxBy(meta => meta?.Version);

    /// <summary>The running node that has all votes by the <see cref="Status"/>. Null if there is none.</summary>
    public SimulatedNode? OnlyVoter => Status?.Placements.Values.SelectMany(placement => placement.Replicas)
        .Select(replica => replica.Node).Distinct().ToList() is [var only]
        ? _running.Find(node => node.Name == only)
        : null;

    /// <summary>Every node is ready and has no warning, and they have had time to miss the last one that went.
    /// </summary>
    public bool AreHealthy => !IsAnyStopping && _world.Time.Now - _lastStopAt > NoticeMax
        && _running.TrueForAll(node => HealthOf(node) is NodeHealth.Serving { Warning: null });

    private TimeSpan NoticeMax => NodeLinks.SilenceMax + (2 * NodeLinks.HelloInterval)
        + (_world.Network.Profile.LatePercent > 0 ? _world.Network.Profile.LateMax : TimeSpan.Zero);

    /// <returns>Null if the node does not answer.</returns>
    public static NodeHealth? HealthOf(SimulatedNode node) => node.IsPaused ? null : node.Cluster?.Health();

    /// <summary>Starts a host with an empty disk.</summary>
    public SimulatedNode Add() => Start(_free.Dequeue());

    /// <summary>Starts the newest version on the disk that the host has.</summary>
    public SimulatedNode Start(SimulatedNode node)
    {
        _world.Trace.Line("deployer", $"starts {node.Name}");
        Forgotten = Forgotten == node ? null : Forgotten;
        _running.Add(node);
        _world.Cluster!.Upgrade.Old.Remove(node.Name);
        node.IsGone = false;
        node.Start();
        return node;
    }

    /// <summary>Tells the node to stop, and kills it after the grace time.</summary>
    /// <param name="isKilled">Whether the node gets no time at all.</param>
    /// <param name="isRemoved">Whether the host is given up afterwards, however its shutdown has ended.</param>
    public Shutdown Stop(SimulatedNode node, bool isKilled = false, bool isRemoved = false)
    {
        _world.Trace.Line("deployer", $"{(isKilled ? "kills" : "stops")} {node.Name}");
        var shutdown = new Shutdown(node);
        var killAt = _world.Time.Now + _world.Scenario.Deployments!.HandOverMax + TimeSpan.FromSeconds(1);
        _running.Remove(node);
        _stopping++;
        node.IsGone = true;
        if (isKilled)
        {
            node.Crash();
        }

        var isTemporary = node.Cluster?.Setup.Host.IsTemporary == true;
        node.Cluster?.Stop(verdict =>
        {
            shutdown.IsClean = verdict.Problem is null;
            if (shutdown.IsClean && isTemporary)
            {
                DeploymentCheck.HandedOver(_world, node);
            }
        });
        _world.Time.Every(Look, () =>
        {
            if (node.IsUp && _world.Time.Now < killAt)
            {
                return true;
            }

            node.Crash();
            (shutdown.IsOver, _lastStopAt) = (true, _world.Time.Now);
            _stopping--;
            if (isRemoved)
            {
                Remove(node);
            }

            return false;
        });
        return shutdown;
    }

    /// <summary>Gives up a host that has stopped. Its disk is usually destroyed.</summary>
    public void Remove(SimulatedNode node)
    {
        if (Forgotten is null && _random.Chance(30))
        {
            Forgotten = node;
            return;
        }

        node.BeGone();
        _free.Enqueue(node);
    }

    /// <summary>Follows the advice of each node whose health says that it was drained and needs an empty disk.
    /// </summary>
    public void RenewDrained(SimulatedNode? except)
    {
        foreach (var node in _running.FindAll(node => node != except && node.Cluster?.IsDrained == true))
        {
            _running.Remove(node);
            node.Wipe();
            Start(node);
        }
    }
}
