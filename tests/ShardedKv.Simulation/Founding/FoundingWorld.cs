using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Founding;

/// <summary>A cluster grows from its only bootstrap node, which then restarts with an empty disk, reachable or cut
/// off. The nodes run the product's <see cref="ClusterEntry"/>.</summary>
/// <remarks>The other worlds and their checks assume one cluster. Here each cluster's meta group is a stand-in, which
/// admits nodes while a majority of its nodes is connected.</remarks>
internal sealed class FoundingWorld(ulong seed)
{
    private const int LossPercent = 20;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ListenFor = TimeSpan.FromMilliseconds(500);

    private readonly SeededRandom _random = Chance.Source(seed, "founding");
    private readonly FoundingNode[] _nodes = [.. Enumerable.Range(1, 5).Select(number => new FoundingNode(number))];
    private readonly Dictionary<ClusterId, MetaState> _clusters = [];
    private TimeSpan _now;
    private TimeSpan _wallAhead = TimeSpan.FromDays(365);
    private bool _losesCalls;

    private FoundingNode Founder => _nodes[0];

    private long Wall => (long)(_now + _wallAhead).TotalMilliseconds;

    /// <exception cref="PropertyViolation">Two clusters serve, or the established one has stopped.</exception>
    public void Run()
    {
        Array.ForEach(_nodes[..3], StartEmpty);
        RunFor(seconds: 2);
        var (established, original) = (Founder.Serves!.Value, Founder.Disk);

        // A clock that is behind cannot tell which cluster is older, so the founder's process has to.
        var (isCutOff, isClockBehind) = (_random.Chance(70), _random.Chance(25));
        _wallAhead -= isClockBehind ? TimeSpan.FromDays(100) : TimeSpan.Zero;
        Founder.IsCutOff = isCutOff;
        StartEmpty(Founder);
        var joiners = _nodes[3..(3 + _random.Next(3))];
        foreach (var joiner in joiners)
        {
            joiner.IsCutOff = isCutOff;
            StartEmpty(joiner);
        }

        RunFor(seconds: 2);
        Must(isCutOff || _clusters.Count == 1, "a node that its cluster could reach has founded another");
        _losesCalls = true;
        RunFor(seconds: 2, restarts: isClockBehind ? _nodes[1..] : _nodes);

        // The volume had only failed to mount.
        if (isCutOff && !isClockBehind && _random.Chance(40))
        {
            Founder.Disk = original;
            Start(Founder);
            RunFor(seconds: 1);
        }

        Array.ForEach(_nodes, node => node.IsCutOff = false);
        RunFor(seconds: 3);
        CheckThatOnlyOneServes(established);
        _nodes[1].IsCutOff = _nodes[2].IsCutOff = true;
        RunFor(seconds: 2, restarts: _nodes);
        CheckThatOnlyOneServes(established);

        Array.ForEach(_nodes, node => node.IsCutOff = false);
        Array.ForEach([.. _nodes.Where(node => node.Entry is not null && node.Serves != established)], StartEmpty);
        _losesCalls = false;
        RunFor(seconds: 2);
        Must(_nodes.All(node => node.Entry is null || node.Serves == established), "an emptied node does not join");
    }

    private static void Must(bool holds, string sentence)
    {
        if (!holds)
        {
            throw new PropertyViolation("one cluster", sentence);
        }
    }

    private void CheckThatOnlyOneServes(ClusterId established)
    {
        foreach (var node in _nodes)
        {
            Must(node.Serves == established || !HasMajority(node), $"{node.Name} serves for a second cluster");
            Must(
                node.Disk.Bootstrap?.Cluster != established || node.Serves == established,
                $"{node.Name} of the established cluster has stopped");
        }
    }

    private void RunFor(int seconds, FoundingNode[]? restarts = null)
    {
        for (var end = _now + TimeSpan.FromSeconds(seconds); _now < end; _now += Tick)
        {
            foreach (var node in _random.Shuffled(_nodes.Where(node => node.Entry is not null)))
            {
                if (restarts?.Contains(node) == true && _random.Chance(4))
                {
                    Start(node);
                }

                Step(node);
            }
        }
    }

    private void Step(FoundingNode node)
    {
        if (_now - node.StartedAt >= ListenFor)
        {
            node.Entry!.StopListening();
            CarryOut(node);
        }

        var state = node.Disk.Bootstrap is { } record ? _clusters[record.Cluster] : null;
        Update(node, state);
        var peers = _nodes
            .Where(other => node.Contacts.Contains(other) || state?.Nodes.ContainsKey(other.Name) == true);
        foreach (var peer in peers.Where(peer => peer != node && node.Reaches(peer)).ToList())
        {
            if (_losesCalls && _random.Chance(LossPercent))
            {
                continue;
            }

            if (state is null)
            {
                Join(node, peer);
            }
            else
            {
                Call(node, state, peer);
            }
        }
    }

    private void Call(FoundingNode node, MetaState state, FoundingNode peer)
    {
        var call = new ClusterCall(node.Name, state.Cluster, peer.Name)
        {
            CalleeAddress = state.Nodes.GetValueOrDefault(peer.Name)?.Address ?? "",
            History = ReportOf(node, peer),
        };
        var ofPeer = ReportOf(peer, node);
        if (peer.Entry!.HandleCall(call) && !peer.Contacts.Contains(node))
        {
            peer.Contacts.Add(node);
        }
        else if (!call.IsStopped && peer.Entry.ShouldObjectTo(call) && HasMajority(peer))
        {
            node.Entry!.HandleCall(
                new(peer.Name, peer.Serves!.Value, node.Name) { ObjectedAt = Wall, History = ofPeer });
            CarryOut(node);
        }

        CarryOut(peer);
    }

    private HistoryReport? ReportOf(FoundingNode node, FoundingNode receiver)
    {
        node.Entry!.Histories.Tick(Wall, HasMajority(node), writtenAt: 0);
        return node.Entry.Histories.View.ReportTo(receiver.Name);
    }

    private void Join(FoundingNode node, FoundingNode contact)
    {
        if (node.Disk.Bootstrap is null && HasMajority(contact) && _clusters[contact.Serves!.Value] is var state)
        {
            Update(node, _clusters[state.Cluster] = state with
            {
                Version = state.Version + 1,
                Nodes = state.Nodes.SetItem(node.Name, node.Record),
            });
        }
    }

    private void Update(FoundingNode node, MetaState? state)
    {
        if (state is not null && node.Entry!.CheckState(state))
        {
            node.Entry.Apply(state);
            CarryOut(node);
        }
    }

    private bool HasMajority(FoundingNode node) => node.Serves is { } cluster
        && 2 * _nodes.Count(other => node.Reaches(other) && other.Serves == cluster) > _clusters[cluster].Nodes.Count;

    private void StartEmpty(FoundingNode node)
    {
        node.Disk = new FoundingDisk(new DirectoryId(NewId()));
        Start(node);
    }

    private void Start(FoundingNode node)
    {
        var candidate = ClusterAges.NewId(NewId(), Wall);
        node.Entry = new ClusterEntry(
            node.Record, [Founder.Name], node.Disk.Bootstrap, candidate, "/data", listens: true,
            new HistoryStart(node.Disk.History, HasReplicas: node.Disk.Bootstrap is not null));
        node.StartedAt = _now;
        node.Contacts.Clear();
        node.Contacts.Add(Founder);
        CarryOut(node);
    }

    private void CarryOut(FoundingNode node)
    {
        while (node.Entry!.TryNextEffect(out var effect))
        {
            if (effect is PersistBootstrap { Record: var record })
            {
                node.Disk = node.Disk with { Bootstrap = record };
                _clusters.TryAdd(record.Cluster, FirstState(record.Cluster, node.Record));
                node.Entry.Persisted(record);
            }
            else if (effect is HistoryEffect.Chosen)
            {
                node.Disk = node.Disk with { History = node.Entry.Histories.Own };
            }
        }
    }

    private static MetaState FirstState(ClusterId cluster, NodeRecord founder) => new(
        cluster, default!, ShardCount: 1, Version: 1,
        ImmutableSortedDictionary<NodeName, NodeRecord>.Empty.Add(founder.Name, founder), [],
        ImmutableSortedDictionary<GroupId, Placement>.Empty.Add(
            MetaState.MetaGroup,
            new Placement(MetaState.MetaGroup, 1, [new(new ReplicaId(1), founder.Name, founder.Incarnation)])),
        Epoch: 0, EpochHolder: "", NextGroup: 1, NextReplica: 2);

    private Guid NewId() => new([.. BitConverter.GetBytes(_random.NextUInt64()), .. new byte[8]]);
}
