using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>The next action that the controller has chosen. The nested records are the only cases.</summary>
internal abstract record ControllerStep
{
    private ControllerStep()
    {
    }

    /// <summary>Why the balancer takes this step; null for other steps.</summary>
    public string? Reason { get; init; }

    /// <summary>Propose this command to g0.</summary>
    public sealed record Propose(MetaCommand Command) : ControllerStep;

    /// <summary>Transfer a group's leadership. The request may be lost, and only later reports show the
    /// outcome.</summary>
    /// <param name="From">The node that leads the group now.</param>
    public sealed record HandOver(LeaderMove Move, NodeName From) : ControllerStep;
}
