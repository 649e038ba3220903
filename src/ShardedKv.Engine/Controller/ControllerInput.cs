using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>A message to the controller from the node that leads the meta group. Its contents never change, so another
/// thread may read them.</summary>
internal abstract record ControllerInput
{
    private ControllerInput()
    {
    }

    /// <summary>Time has passed, or the meta group's state has changed.</summary>
    public sealed record Round(MetaState? Meta, ClusterView View, NodeDistances Distances) : ControllerInput;

    /// <summary>The report of the controller's own node, with which a round goes on.</summary>
    public sealed record OwnReport(NodeFacts Facts) : ControllerInput;

    /// <summary>A node's report about itself.</summary>
    public sealed record Report(NodeFacts Facts) : ControllerInput;

    /// <summary>A node's command, which is proposed only if the nodes' reports allow it.</summary>
    public sealed record Proposal(MetaCommand Command, MetaState? Meta, ClusterView View) : ControllerInput;
}

/// <summary>The controller's answer to a <see cref="ControllerInput"/>.</summary>
/// <param name="Term">The term of the meta group for which the controller was started.</param>
/// <param name="Effects">What the node is to do. <see cref="ClusterEffect.AskReports"/> also asks for its
/// <see cref="ControllerInput.OwnReport"/>.</param>
/// <param name="RoundEnd">Null unless this answer ends a round.</param>
internal sealed record ControllerOutput(Term Term, IReadOnlyList<ClusterEffect> Effects, ControllerStatus? RoundEnd);

/// <summary>What the status shows of the controller.</summary>
/// <param name="BalanceState">What the balancer is doing.</param>
/// <param name="ZoneWarning">What is wrong with the preferred zone for leaders, or null.</param>
internal sealed record ControllerStatus(string BalanceState, string? ZoneWarning);
