using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Balancing;

/// <summary>Holds a shard's load and size.</summary>
/// <param name="Rate">The shard's requests per second.</param>
internal sealed record ShardWeight(ShardId Shard, double Rate, long Bytes);

/// <summary>Holds a data group's load and size, and the nodes that carry them.</summary>
/// <param name="Nodes">The nodes that have a replica of the group.</param>
/// <param name="Candidates">The replicas that could take over as the leader now.</param>
internal sealed record GroupWeight(
    GroupId Group,
    NodeName Leader,
    ImmutableArray<NodeName> Nodes,
    ImmutableArray<ReplicaPlacement> Candidates,
    ImmutableArray<ShardWeight> Shards)
{
    /// <summary>Whether all of the group's nodes are usable, and so can take more data.</summary>
    public bool TakesShards { get; init; } = true;

    /// <summary>The nodes that are not well placed to lead the group. A node that is passed over by all of its groups
    /// is left out of the average load. Otherwise it would make all the other nodes look overloaded.</summary>
    public ImmutableArray<NodeName> PassedOver { get; init; } = [];

    public double Rate { get; } = Shards.Sum(shard => shard.Rate);

    public long Bytes { get; } = Shards.Sum(shard => shard.Bytes);
}

/// <summary>Sums up the load and the data of each node. A group's load counts for its leader, and its data for all of
/// its nodes.</summary>
internal sealed class ClusterWeights
{
    /// <summary>Computes the nodes' totals.</summary>
    /// <param name="groups">The data groups. There must be at least one.</param>
    public ClusterWeights(ImmutableArray<GroupWeight> groups)
    {
        Groups = groups;
        var (rates, bytes) = (new SortedDictionary<NodeName, double>(), new SortedDictionary<NodeName, double>());
        foreach (var group in groups)
        {
            foreach (var node in group.Nodes)
            {
                if (node == group.Leader || !group.PassedOver.Contains(node))
                {
                    rates[node] = rates.GetValueOrDefault(node) + (node == group.Leader ? group.Rate : 0);
                }

                bytes[node] = bytes.GetValueOrDefault(node) + group.Bytes;
            }
        }

        (Load, Size) = (new NodeShares(rates), new NodeShares(bytes));
    }

    public ImmutableArray<GroupWeight> Groups { get; }

    /// <summary>Each node's load in requests per second.</summary>
    public NodeShares Load { get; }

    /// <summary>Each node's data in bytes.</summary>
    public NodeShares Size { get; }

    /// <summary>Weighs the cluster from g0's state and the nodes' reports.</summary>
    /// <returns>Null if there is no data group, or while one has no known leader or is changing its members.</returns>
    public static ClusterWeights? Of(
        MetaState state, PlannerSettings settings, ControllerFacts facts, ShardRates rates)
    {
        var nodes = new NodeLoads(state, settings, facts);
        var shards = state.LastConfiguration().Shards.ToLookup(
            assignment => assignment.Group,
            assignment => new ShardWeight(
                assignment.Shard, rates.Of(assignment.Shard), facts.ShardBytes.GetValueOrDefault(assignment.Shard)));
        var groups = ImmutableArray.CreateBuilder<GroupWeight>();
        foreach (var placement in nodes.Balanced)
        {
            if (!facts.Members.TryGetValue(placement.Group, out var fact)
                || placement.Find(fact.Leader) is not { } leader || new PlacedGroup(placement, fact).IsChanging)
            {
                return null;
            }

            groups.Add(new GroupWeight(
                placement.Group,
                leader.Node,
                [.. placement.Replicas.Select(replica => replica.Node).Distinct()],
                [.. placement.Replicas.Where(replica => replica != leader && nodes.MayLead(placement, replica))],
                [.. shards[placement.Group]])
            {
                TakesShards = placement.Replicas.All(nodes.IsUsable),
                PassedOver =
                [
                    .. placement.Replicas.Where(replica => nodes.FitOf(placement, replica) != LeaderFit.Good)
                        .Select(replica => replica.Node),
                ],
            });
        }

        return groups.Count == 0 ? null : new ClusterWeights(groups.ToImmutable());
    }
}

/// <summary>Holds one quantity, such as load or bytes, for each node.</summary>
internal sealed class NodeShares(SortedDictionary<NodeName, double> shares)
{
    public double Total { get; } = shares.Values.Sum();

    public double Mean => Total / shares.Count;

    /// <summary>The node that has the most.</summary>
    public NodeName Top { get; } = shares.MaxBy(share => share.Value).Key;

    public double this[NodeName node] => shares[node];

    /// <summary>Returns the average plus a margin, which is given as a fraction of the average.</summary>
    public double Limit(double margin) => Mean * (1 + margin);

    public bool Exceeds(double margin) => shares[Top] > Limit(margin);
}
