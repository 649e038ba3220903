using ShardedKv.Core.Configurations;
using ShardedKv.Core.Controller;
using ShardedKv.Core.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>What the cluster needs next. Closed.</summary>
internal abstract record ControllerStep
{
    private ControllerStep()
    {
    }

    /// <summary>Why the balancer takes this step; null for other steps.</summary>
    public string? Reason { get; init; }

    /// <summary>To be proposed to g0.</summary>
    public sealed record Propose(MetaCommand Command) : ControllerStep;

    /// <summary>A leadership is to be handed over. The message may get lost: where leaders are says what came of it.</summary>
    /// <param name="From">Where the group is led.</param>
    public sealed record HandOver(LeaderMove Move, NodeName From) : ControllerStep;
}
