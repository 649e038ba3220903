using ShardedKv.Core.Configurations;

namespace ShardedKv.Core.Operations;

/// <summary>Describes a cluster's newest configuration, for the HTTP API and for backups.</summary>
internal static class ConfigurationDocuments
{
    /// <param name="record">With a configuration at least.</param>
    public static ConfigurationDocument Of(ClusterRecord record)
    {
        var (limits, last) = (record.Limits, record.LastConfiguration());
        var limitsDocument = new LimitsDocument(
            limits.KeyBytesMax, limits.ValueBytesMax, (long)limits.SessionLifetime.TotalMilliseconds,
            limits.SessionRepliesMax, limits.SessionsMax)
        {
            Hashing = limits.Hashing,
        };
        var shards = last.Shards.Select(
            shard => new ShardDocument(shard.Shard.Value, shard.Range.First, shard.Range.End, shard.Group.Value));
        return new ConfigurationDocument(
            record.Cluster.Value, last.Number.Value, record.FeatureLevel, limitsDocument, [.. shards])
        {
            HeldFor = record.HeldFor,
            RequiresLogin = record.RequiresLogin,
        };
    }
}
