using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Network;

/// <summary>Fits the store's internal waits to the measured round trips.</summary>
/// <remarks>
/// <para>Only waits that cannot affect safety are fitted. Leases, the failover timeout, callers' deadlines and settings
/// other than <c>auto</c> never are.</para>
/// <para>Election timeouts are not fitted either. Each step of an election takes one round trip, which the shortest
/// timeout covers. Longer ones would save fewer split votes than they cost, and would outlast failover leases.</para>
/// </remarks>
internal static class FittedWaits
{
    /// <summary>Longer round trips lengthen no wait any further.</summary>
    public static readonly TimeSpan RoundTripMax = TimeSpan.FromMilliseconds(400);

    /// <summary>A map without links, on which every wait has its usual length.</summary>
    public static readonly LinkMap Unmeasured = new(default(NodeName));

    /// <param name="usual">The wait between nodes that are near each other.</param>
    /// <param name="roundTrips">How many round trips the wait has to cover, with some to spare.</param>
    public static TimeSpan Fit(this LinkMap links, TimeSpan usual, double roundTrips)
    {
        var needed = roundTrips * (links.LongestRoundTrip < RoundTripMax ? links.LongestRoundTrip : RoundTripMax);
        return needed > usual ? needed : usual;
    }

    /// <summary>The same in milliseconds.</summary>
    public static long Fit(this LinkMap links, long usual, double roundTrips) =>
        (long)links.Fit(TimeSpan.FromMilliseconds(usual), roundTrips).TotalMilliseconds;
}
