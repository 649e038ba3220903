using System.Collections.Immutable;

namespace ShardedKv.Simulation.Scenarios;

/// <summary>The network of a world whose links fail one by one.</summary>
/// <param name="Zones">The zone of each endpoint: nodes first, then regions.</param>
/// <param name="Near">The round trip between zones 0 and 1.</param>
/// <param name="Far">The round trip between zone 2 and the others.</param>
internal sealed record LinkProfile(ImmutableArray<int> Zones, TimeSpan Near, TimeSpan Far)
{
    /// <summary>So many regions belong to the first nodes and use their links. The others are client nodes.</summary>
    public const int RegionsOfNodes = 2;

    public const int FarZone = 2;

    public static readonly TimeSpan WithinZone = TimeSpan.FromMilliseconds(2);

    public TimeSpan RoundTrip(int one, int other) =>
        Zones[one] == Zones[other] ? WithinZone : Zones[one] == FarZone || Zones[other] == FarZone ? Far : Near;

    public override string ToString() =>
        $"zones {string.Join(",", Zones)}, round trips of {Near.TotalMilliseconds}ms and {Far.TotalMilliseconds}ms";
}
