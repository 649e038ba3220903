using ShardedKv.Engine.Admission;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Simulation.Scenarios;

/// <summary>The limits of each region's admission.</summary>
/// <param name="HttpPercent">The share of requests that wait for their memory first, as HTTP requests do.</param>
/// <param name="ClosePercent">The chance at each tick that a region stops serving for a moment.</param>
internal sealed record AdmissionProfile(
    int RequestsMax, long MemoryBytes, LaneLimits Lanes, int HttpPercent, int ClosePercent)
{
    private const long Plenty = 1L << 50;

    /// <summary>Limits that no world reaches, so that overload does not hide other faults.</summary>
    public static AdmissionProfile Ample { get; } = new(
        new RouterOptions().RequestsMax,
        Plenty,
        new LaneLimits
        {
            RequestsMax = int.MaxValue,
            RewritesMin = int.MaxValue,
            BytesMin = Plenty,
            BytesMax = Plenty,
            CollectedBytesMax = Plenty,
        },
        HttpPercent: 0,
        ClosePercent: 0);
}
