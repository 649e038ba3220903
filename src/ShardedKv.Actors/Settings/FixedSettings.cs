using ShardedKv.Core.Keys;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Actors.Settings;

/// <summary>Compares a node's settings with those that its cluster fixed when it was created.</summary>
internal static class FixedSettings
{
    /// <param name="cluster">It has its first configuration.</param>
    /// <returns>One warning for each setting that differs, with both values.</returns>
    public static IEnumerable<string> Warnings(ShardedKvSettings settings, MetaState cluster)
    {
        foreach (var (name, here, created) in Overruled(settings, cluster))
        {
            yield return $"sharded-kv.{name} is {here} in this node's settings, but the cluster was created with "
                + $"{created}. Changing the setting does not change an existing cluster.";
        }

        // A higher factor adds replicas; a lower one removes none.
        var replicas = cluster.DataGroups().Min(group => (int?)cluster.Placements[group].Staying.Count());
        if (settings.ReplicationFactor < replicas)
        {
            yield return $"sharded-kv.replication-factor is {settings.ReplicationFactor} in this node's settings, but "
                + $"the cluster's groups have {replicas} replicas. Lowering the setting only affects new groups.";
        }
    }

    /// <param name="cluster">It has its first configuration.</param>
    /// <returns>The settings that have no effect, by their names below <c>sharded-kv</c>.</returns>
    public static IEnumerable<(string Name, string Here, string Fixed)> Overruled(
        ShardedKvSettings settings, MetaState cluster)
    {
        var (own, limits) = (settings.Limits, cluster.Limits);

        // Groups that joined later do not count. With more groups than shards, the first configuration names fewer.
        var firstGroups = cluster.Configurations[0].Shards.Select(shard => shard.Group).Distinct().Count();
        var hasSameGroups = settings.GroupsAuto || Math.Min(settings.Groups, cluster.ShardCount) == firstGroups;
        (string Name, object Here, object Fixed)[] compared =
        [
            ("shards", settings.Shards, cluster.ShardCount),
            ("groups", hasSameGroups ? firstGroups : settings.Groups, firstGroups),
            ("limits.key-bytes-max", own.KeyBytesMax, limits.KeyBytesMax),
            ("limits.value-bytes-max", own.ValueBytesMax, limits.ValueBytesMax),
            ("limits.hashing", WordOf(own.Hashing), WordOf(limits.Hashing)),
        ];
        return compared
            .Where(setting => !setting.Here.Equals(setting.Fixed))
            .Select(setting => (setting.Name, $"{setting.Here}", $"{setting.Fixed}"));
    }

    private static string WordOf(KeyHashing hashing) => hashing == KeyHashing.Tag ? "tag" : "whole-key";
}
