using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Tests.Controller;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Members;

/// <summary>The <see cref="ClusterNode{TAsker}"/> of three nodes, with four data groups whose leaders hand over as they
/// are told. At first n3 leads every group.</summary>
internal sealed class SitedCluster
{
    private static readonly int[] Numbers = [1, 2, 3];

    private readonly Fleet _fleet;
    private readonly string[] _preferred;
    private readonly ClusterNode<object>[] _nodes;
    private readonly InlineController[] _controllers;
    private readonly int[] _leaders = [3, 3, 3, 3, 3];
    private readonly long[] _terms = [1, 1, 1, 1, 1];
    private long _now;

    /// <param name="zones">Of the nodes, separated by commas.</param>
    /// <param name="preferred">The setting of each node, separated by commas.</param>
    public SitedCluster(string zones = "a,b,c", string preferred = ",,", bool spreadsLeaders = true)
    {
        _fleet = new Fleet(nodes: 3, groups: 4, zones: zones.Split(','));
        _preferred = preferred.Split(',');
        _nodes = [.. Numbers.Select(node => new ClusterNode<object>(
            _fleet.State.Nodes[Name(node)], SettingsOf(node), _fleet.Meta.NewRequest, firstQuestion: 0))];
        _controllers =
            [.. Numbers.Select(node => new InlineController(this[node], Name(node), SettingsOf(node), spreadsLeaders))];

        PlannerSettings SettingsOf(int node) =>
            _fleet.Settings() with { PreferredLeaderZone = _preferred[node - 1], Balance = WeighedCluster.Settings };
    }

    /// <summary>The round trip between n1 and n2, in milliseconds; null if it is not measured.</summary>
    public int? Near { get; set; } = 1;

    /// <summary>The round trips between n3 and the others.</summary>
    public int? Far { get; set; } = 1;

    /// <summary>The requests per second for each group.</summary>
    public double Rate { get; set; }

    /// <summary>The writes per second of each node's persistent actors.</summary>
    public double[] Persisted { get; set; } = [0, 0, 0];

    public HashSet<int> Down { get; } = [];

    public HashSet<int> Full { get; } = [];

    public int Moves { get; private set; }

    public int MetaLeader => _leaders[0];

    /// <summary>How many data groups each node leads.</summary>
    public string Led => string.Join(' ', Numbers.Select(node => _leaders.Skip(1).Count(leader => leader == node)));

    private int[] Up => [.. Numbers.Except(Down)];

    public ClusterNode<object> this[int node] => _nodes[node - 1];

    public void Elect(int group, int node) => (_leaders[group], _terms[group]) = (node, _terms[group] + 1);

    /// <summary>The node's groups elect the first node that is left.</summary>
    public void Crash(int node)
    {
        Down.Add(node);
        Enumerable.Range(0, _leaders.Length).Where(group => _leaders[group] == node).ToList()
            .ForEach(group => Elect(group, Up[0]));
    }

    /// <summary>Entities on the node ask for the leader of g1.</summary>
    public void Wish(int node)
    {
        this[node].MoveLeader(new GroupId(1), Name(_leaders[1]), MetaUnderTest.Node(node).Address);
        CarryOut(node);
    }

    public void Pass(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            _now += 1_000;
            foreach (var number in Up)
            {
                var node = this[number];
                NodeName[] there = [.. Up.Where(other => other != number).Select(Name)];
                Term? leads = MetaLeader == number ? new Term(_terms[0]) : null;
                var local = new MetaReplica(leads, Name(MetaLeader), MayConfirm: true);
                node.SetView(
                    new ClusterView(new MonotonicTime(_now), there, there, [], local, MetaUnderTest.Bootstrap(3)));
                node.ApplyState(_fleet.State);
                node.Links = MapOf(number);
                node.Tick();
                node.Reconcile(() => ReportOf(number));
                CarryOut(number);
            }
        }
    }

    private static NodeName Name(int node) => MetaUnderTest.Node(node).Name;

    private void CarryOut(int number)
    {
        var node = this[number];
        foreach (var effect in _controllers[number - 1].Effects(() => ReportOf(number)))
        {
            switch (effect)
            {
                case ClusterEffect.AskReports:
                    Array.ForEach(Up, other => node.RecordReport(ReportOf(other)));
                    break;
                case ClusterEffect.Propose proposal:
                    _fleet.Meta.Apply(Engine.Meta.MetaCommandCodec.Decode(proposal.Command));
                    break;
                case ClusterEffect.HandOver { Move: var move }:
                    var to = _fleet.State.Placements[move.Group].Find(move.To)!.Node;
                    Elect(move.Group.Value, Numbers.Single(number => Name(number) == to));
                    Moves++;
                    break;
                default:
                    break;
            }
        }
    }

    private LinkMap MapOf(int node) => Up.Where(peer => peer != node).Aggregate(
        new LinkMap(Name(node)),
        (map, peer) => map.With(Name(peer), Link(node, peer)).WithReport(
            Name(peer), Up.Where(end => end != peer).ToImmutableSortedDictionary(Name, end => Link(peer, end))));

    private LinkState Link(int from, int to) =>
        new(null, (from == 3 || to == 3 ? Far : Near) * TimeSpan.FromMilliseconds(1), CanRelay: true);

    private NodeFacts ReportOf(int node) => new(Name(node))
    {
        PreferredLeaderZone = _preferred[node - 1],
        WriteRate = Persisted[node - 1],
        EntityWriteRate = Persisted[node - 1],
        Disk = DiskReport.Fine with { HasSpace = !Full.Contains(node) },
        ShardRates = [.. Enumerable.Range(0, 4).Select(shard => KeyValuePair.Create(new ShardId(shard), Rate / 3))],
        Replicas =
        [
            .. from placement in _fleet.State.Placements.Values
               from replica in placement.Replicas
               where replica.Node == Name(node)
               let id = placement.Group.Value
               select new ReplicaFacts(placement.Group, replica.Replica, new Term(_terms[id]), _leaders[id] == node)
               {
                   Members = Membership.Of(placement.Replicas.Select(each => each.Replica)),
                   PlacementVersion = placement.Version,
               },
        ],
    };
}
