using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Formats;

/// <summary>Lets the replicas of a process share one copy of the configuration. Each of them decodes and keeps it, and
/// with a thousand shards it is larger than everything else that an idle replica has on the heap. This class is
/// thread-safe.</summary>
internal static class SharedConfiguration
{
    private static volatile Configuration last = Configuration.Empty;

    /// <returns>The shared instance if it equals <paramref name="decoded"/>. Otherwise <paramref name="decoded"/>,
    /// which becomes the shared instance.</returns>
    public static Configuration Of(Configuration decoded) =>
        last is var known && known.Equals(decoded) ? known : last = decoded;
}
