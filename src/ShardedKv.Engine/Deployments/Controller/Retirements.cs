using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Deployments;

/// <summary>Asks the meta group to drain nodes that are leaving, until its state shows the drain.</summary>
internal sealed class Retirements(MetaProposals proposals, Func<RequestId> newRequest)
{
    private const int RepeatMilliseconds = 250;

    private readonly MetaNodeRotation targets = new();
    private MonotonicTime? proposedAt;

    /// <summary>Builds the drain that retires a node.</summary>
    /// <returns>Null if the meta group would refuse the drain.</returns>
    public static Drain? DrainOf(NodeName node, Retirement cause, MetaState meta)
    {
        var drain = new Drain([node]) { Retirement = cause };
        return OperationRules.RefusalOnSubmission(meta, drain) is null ? drain : null;
    }

    public void Propose(IEnumerable<NodeName> nodes, Retirement cause, MetaState meta, ClusterView view)
    {
        if (view.Now.Milliseconds - proposedAt?.Milliseconds < RepeatMilliseconds)
        {
            return;
        }

        foreach (var node in nodes)
        {
            if (DrainOf(node, cause, meta) is { } drain)
            {
                proposedAt = view.Now;
                proposals.Propose(
                    new SubmitOperation(newRequest(), drain), view.Local, targets.Next(meta, view.Reachable));
            }
        }
    }
}
