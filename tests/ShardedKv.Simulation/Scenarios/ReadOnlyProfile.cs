namespace ShardedKv.Simulation.Scenarios;

/// <summary>The read-only nodes of a world, which are its last nodes.</summary>
/// <param name="Nodes">How many there are.</param>
/// <param name="Late">How many of them join while the clients run. The others are there from the start.</param>
/// <param name="Regions">How many of them have a region of their own. These are the world's last regions.</param>
/// <param name="AbsenceMax">The longest time for which one is away while the faults last.</param>
/// <param name="DrainPercent">How often one is drained instead of going away.</param>
/// <param name="StayAway">They are away after the faults, until the rest of the cluster has finished its work.</param>
internal sealed record ReadOnlyProfile(
    int Nodes, int Late, int Regions, TimeSpan AbsenceMax, int DrainPercent, bool StayAway);
