using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Actors.Placements;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Cluster;

/// <summary>The store as this actor system has it: a node, or a client of nodes elsewhere.</summary>
/// <param name="Placement">As it is known here now.</param>
/// <param name="NewestLeader">Of a group, also one that has only begun; null: nobody was heard of.</param>
/// <param name="MoveLeader">Has a group led from another address, if that can be.</param>
internal sealed record StoreView(Func<KvPlacement> Placement, Func<GroupId, KvLeader?> NewestLeader, Action<GroupId, NodeName, Address> MoveLeader)
{
    /// <summary>Whether a node has said that it is about to stop.</summary>
    public Func<NodeName, bool> IsStopping { get; init; } = static _ => false;

    /// <summary>Whether the cluster still restores the backup that it was founded for.</summary>
    public Func<bool> IsRestoring { get; init; } = static () => false;

    /// <exception cref="InvalidOperationException">It has none.</exception>
    public static StoreView Of(ActorSystem system)
    {
        if (system.HasExtension<ShardedKvClientNode>())
        {
            var client = ShardedKvClientNode.Get(system);

            // Sharding's coordinator runs here only where clients have entities too.
            return new StoreView(() => client.Placement, client.NewestLeader, static (_, _, _) => { })
            {
                IsRestoring = () => client.IsRestoring,
            };
        }

        // Get would start a node.
        if (!system.HasExtension<ShardedKvExtension>())
        {
            throw new InvalidOperationException(
                "This actor system has no store to place entities near. Call WithShardedKv or WithShardedKvClient "
                + "before WithShardRegionNearStore. Without Akka.Hosting, "
                + "first call ShardedKvExtension.Get(system) or ShardedKvClientNode.Get(system). "
                + "In a test, use AddShardedKvTestNode, because WithShardedKvTestStore starts no node");
        }

        var node = ShardedKvExtension.Get(system);
        node.Requests.EntitiesFollowLeaders = true;
        return new StoreView(() => node.Placement, node.NewestLeader, node.MoveLeader)
        {
            IsStopping = node.IsStopping,
            IsRestoring = () => node.IsRestoring,
        };
    }
}
