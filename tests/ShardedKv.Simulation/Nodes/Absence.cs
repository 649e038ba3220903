namespace ShardedKv.Simulation.Nodes;

/// <summary>How a read-only node is kept away. The end of other faults does not end an absence.</summary>
internal enum Absence
{
    None,
    Down,
    Paused,

    /// <summary>It reaches no other node, but every region reaches it.</summary>
    CutOff,

    /// <summary>It and its own region reach only each other.</summary>
    CutOffWithClients,
}
