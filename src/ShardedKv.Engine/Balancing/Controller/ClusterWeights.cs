using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Controller;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Balancing;

/// <param name="Rate">Requests per second.</param>
internal sealed record ShardWeight(ShardId Shard, double Rate, long Bytes);

/// <param name="Nodes">Those with a replica.</param>
/// <param name="Candidates">The replicas that could take over as the leader now.</param>
internal sealed record GroupWeight(
    GroupId Group,
    NodeName Leader,
    ImmutableArray<NodeName> Nodes,
    ImmutableArray<ReplicaPlacement> Candidates,
    ImmutableArray<ShardWeight> Shards)
{
    /// <summary>All of its nodes have room for more data.</summary>
    public bool TakesShards { get; init; } = true;

    /// <summary>The nodes that are not well placed to lead it. A node that is so for all of its groups does not lower
    /// the average load, which would make all the others look overloaded.</summary>
    public ImmutableArray<NodeName> PassedOver { get; init; } = [];

    public double Rate { get; } = Shards.Sum(shard => shard.Rate);

    public long Bytes { get; } = Shards.Sum(shard => shard.Bytes);
}

/// <summary>The load and the data of each node. A group's load counts for its leader, and its data for all of its
/// nodes.</summary>
internal sealed class ClusterWeights
{
    /// <param name="groups">At least one.</param>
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

    /// <summary>In requests per second.</summary>
    public NodeShares Load { get; }

    /// <summary>In bytes.</summary>
    public NodeShares Size { get; }

    /// <returns>Null while a group has no known leader, or its members are changing.</returns>
    public static ClusterWeights? Of(
        MetaState state, DirectorSettings settings, ControllerFacts facts, ShardRates rates)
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
                || placement.Find(fact.Leader) is not { } leader || new PlacedGroup(placement, fact).IsUnderWay)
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

/// <summary>How much of something each node has.</summary>
internal sealed class NodeShares(SortedDictionary<NodeName, double> shares)
{
    public double Total { get; } = shares.Values.Sum();

    public double Mean => Total / shares.Count;

    /// <summary>The node that has the most.</summary>
    public NodeName Top { get; } = shares.MaxBy(share => share.Value).Key;

    public double this[NodeName node] => shares[node];

    /// <summary>The average with a margin, which is a share of the average.</summary>
    public double Limit(double margin) => Mean * (1 + margin);

    public bool Exceeds(double margin) => shares[Top] > Limit(margin);
}
