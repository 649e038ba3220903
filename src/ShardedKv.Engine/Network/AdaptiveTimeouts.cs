using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Network;

/// <summary>Lengthens the store's internal timeouts to suit the measured round trips.</summary>
/// <remarks>
/// <para>Only timeouts that cannot affect safety are adapted. Leases, the failover timeout, callers' deadlines and
/// settings other than <c>auto</c> never are.</para>
/// <para>Election timeouts are not adapted either. Each step of an election takes one round trip, which the shortest
/// timeout covers. Longer ones would cost more than the split votes that they save, and would outlast failover
/// leases.</para>
/// </remarks>
internal static class AdaptiveTimeouts
{
    /// <summary>Longer round trips count as this one, which bounds every timeout.</summary>
    public static readonly TimeSpan RoundTripMax = TimeSpan.FromMilliseconds(400);

    /// <summary>A map without links, with which every timeout has its usual length.</summary>
    public static readonly LinkMap Unmeasured = new(default(NodeName));

    /// <summary>Returns the usual timeout, or the time for the given number of round trips if that is longer.</summary>
    /// <param name="usual">The timeout between nodes that are near each other.</param>
    /// <param name="roundTrips">How many round trips the timeout has to cover, including a margin.</param>
    public static TimeSpan Fit(this LinkMap links, TimeSpan usual, double roundTrips)
    {
        var needed = roundTrips * (links.LongestRoundTrip < RoundTripMax ? links.LongestRoundTrip : RoundTripMax);
        return needed > usual ? needed : usual;
    }

    /// <summary>Adapts a timeout that is given in milliseconds.</summary>
    public static long Fit(this LinkMap links, long usual, double roundTrips) =>
        (long)links.Fit(TimeSpan.FromMilliseconds(usual), roundTrips).TotalMilliseconds;
}
