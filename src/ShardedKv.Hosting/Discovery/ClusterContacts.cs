using Akka.Actor;
using Akka.Cluster;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Hosting.Discovery;

/// <summary>The members of Akka.Cluster that have a role, those on their way out left out. Where all have data its seeds are, too: at their first start they find each other here while
/// Akka.Cluster makes them members, which takes seconds.</summary>
internal static class ClusterContacts
{
    /// <param name="role">Null: all members.</param>
    /// <param name="isClient">It asks the members and is none of them.</param>
    /// <exception cref="SettingsException">Akka.Cluster does not run here, or this node does not have the role.</exception>
    public static FormationOptions Of(ActorSystem system, int total, string? role, bool isClient)
    {
        if (!system.Settings.HasCluster)
        {
            throw new SettingsException(
                "ShardedKvOptions.Bootstrap",
                "uses Akka.Cluster to find nodes, but Akka.Cluster is not running here: call WithClustering, "
                + "or list the nodes with KvBootstrap.Nodes");
        }

        var cluster = Akka.Cluster.Cluster.Get(system);
        if (!isClient && role is not null && !cluster.SelfRoles.Contains(role))
        {
            throw new SettingsException(
                "ShardedKvOptions.Bootstrap",
                $"looks for members with the role '{role}', but this node does not have that role: "
                + "add it to ClusterOptions.Roles (akka.cluster.roles), or the other nodes will never find this one");
        }

        IEnumerable<Address> seeds = role is null && !isClient ? cluster.Settings.SeedNodes : [];
        return new FormationOptions(total, _ => Task.FromResult<IReadOnlyList<string>>([.. cluster.State.Members
            .Where(member => member.Status is MemberStatus.Joining or MemberStatus.WeaklyUp or MemberStatus.Up && (role is null || member.HasRole(role)))
            .Select(member => member.Address).Union(seeds)
            .Select(address => $"{address.Host}:{address.Port}")]))
        {
            MayListOtherStores = role is null,
        };
    }
}
