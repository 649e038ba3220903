using ShardedKv.Simulation.Nodes;

namespace ShardedKv.Simulation.Deployments;

/// <summary>What the operator sees of a node that it has told to stop.</summary>
internal sealed class Shutdown(SimulatedNode node)
{
    public SimulatedNode Node => node;

    public bool IsOver { get; set; }

    /// <summary>The node ended by itself, and did not report that it left something undone.</summary>
    public bool IsClean { get; set; }
}
