using Akka.Configuration;

namespace ShardedKv.Hosting;

/// <summary>Whether the split brain resolver decides for the side that the store can go on with: a member that it downs ends, and the replicas in it too.</summary>
internal static class DowningAdvice
{
    private const string Resolver = "akka.cluster.split-brain-resolver";

    /// <param name="role">Of the members that have data; null: all have.</param>
    /// <param name="own">This member's roles.</param>
    /// <returns>What is wrong and the setting that mends it; null: nothing is.</returns>
    public static string? Of(Config settings, string? role, IEnumerable<string> own)
    {
        // The store then decides itself.
        if (settings.GetBoolean("sharded-kv.failover.enabled"))
        {
            return settings.GetString("akka.cluster.downing-provider-class", "")
                .StartsWith("ShardedKv.", StringComparison.Ordinal)
                ? null
                : "Failover is on, but akka.cluster.downing-provider-class is not the store's, so entities come back no "
                    + "sooner. Call WithShardedKvFailover() after WithClustering(), and set no other downing provider";
        }

        var strategy = settings.GetString($"{Resolver}.active-strategy", "");
        if (settings.GetString("akka.cluster.downing-provider-class", "").Length == 0 || strategy is "" or "off")
        {
            return "No split brain resolver is running, so the sharded entities of a lost node are never restarted "
                + "elsewhere. Set akka.cluster.downing-provider-class = \"Akka.Cluster.SBR.SplitBrainResolverProvider, "
                + $"Akka.Cluster\" and {Resolver}.active-strategy = keep-majority";
        }

        if (strategy is "keep-oldest" or "keep-referee" or "down-all")
        {
            return $"The split brain resolver's strategy {strategy} may down most of the store's nodes and keep a "
                + $"minority, which cannot serve requests. Set {Resolver}.active-strategy = keep-majority";
        }

        var counted = settings.GetString($"{Resolver}.{strategy}.role", "");
        return role is not null && counted != role
                ? "The split brain resolver counts "
                    + $"{(counted.Length == 0 ? "all members" : $"members with the role '{counted}'")} instead of the "
                    + $"members with the store's role '{role}', so it may down most of the store's nodes. "
                    + $"Set {Resolver}.{strategy}.role = {role}"
            : role is null && counted.Length > 0 && !own.Contains(counted)
                ? $"The split brain resolver counts only members with the role '{counted}', which this store node does "
                    + $"not have, so it may down most of the store's nodes. Set {Resolver}.{strategy}.role = \"\""
            : null;
    }
}
