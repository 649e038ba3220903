using System.Globalization;

namespace ShardedKv.Simulation.Tests;

/// <summary>Seeds that no test has pinned.</summary>
internal static class FreshSeeds
{
    /// <summary>It is random unless <c>SKV_FRESH_SEED</c> names one.</summary>
    public static ulong First => Environment.GetEnvironmentVariable("SKV_FRESH_SEED") is { Length: > 0 } seed
        ? ulong.Parse(seed, CultureInfo.InvariantCulture)
        : (ulong)Random.Shared.NextInt64(1_000_000, long.MaxValue);
}
