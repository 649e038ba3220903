using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Formats;

/// <summary>Lets the replicas of a process share one copy of the configuration. Each of them decodes and keeps it, and
/// with a thousand shards it is larger than all else that an idle replica has on the heap. Thread-safe.</summary>
internal static class SharedConfiguration
{
    private static volatile Configuration last = Configuration.Empty;

    /// <returns>An equal configuration.</returns>
    public static Configuration Of(Configuration decoded) => last is var known && known.Equals(decoded) ? known : last = decoded;
}
