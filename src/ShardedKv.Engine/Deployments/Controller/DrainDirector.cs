using ShardedKv.Core.Configurations;
using ShardedKv.Core.Controller;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Recoveries;

namespace ShardedKv.Engine.Deployments;

/// <summary>The controller's steps that end drains, and that retire nodes which have left for good.</summary>
internal static class DrainDirector
{
    /// <summary>Ends a drain before it moves anything: one that is impossible, or the retirement of a running node.
    /// </summary>
    public static FinishOperation? Refusal(MetaState state, DirectorSettings settings, ControllerFacts facts)
    {
        foreach (var (operation, drain) in DrainRules.Pending(state))
        {
            var reason = drain.Retirement is not null && drain.Nodes.All(facts.IsRunning)
                ? "the node is running"
                : facts.ImpossibleDrains.GetValueOrDefault(operation.Id);
            if (reason is not null && !(drain.Retirement is null && DrainRules.IsDone(state, drain)))
            {
                return OperationDirector.Finish(state, operation, settings, new OperationRefused(reason));
            }
        }

        return null;
    }

    /// <summary>A drain ends by itself, whatever waits before it. An operator's drain of a node goes before its
    /// retirement, so that the node stays out.</summary>
    public static MetaCommand? Next(MetaState state, DirectorSettings settings, ControllerFacts facts)
    {
        var done = DrainRules.Pending(state).OrderBy(one => one.Drain.Retirement is not null)
            .FirstOrDefault(one => DrainRules.IsDone(state, one.Drain)).Operation;
        if (done is not null)
        {
            return OperationDirector.Finish(state, done, settings, new OperationDone(state.LastConfiguration().Number));
        }

        return state.FeatureLevel < FeatureLevels.Deployments ? null : facts.GoneFor.Keys.Order()
            .Where(node => HasLeftForGood(state, settings, facts, node))
            .Select(node => Retirements.DrainOf(node, Retirement.IsReplaced, state)).OfType<Drain>()
            .Select(drain => new SubmitOperation(StepId.Of(state, $"retire {drain.Nodes[0]}", state.Version), drain))
            .FirstOrDefault();
    }

    /// <summary>The node has been away for so long that its replicas were replaced. The nodes that a recovery has given
    /// up stay, so that the operator sees what is missing.</summary>
    public static bool HasLeftForGood(MetaState state, DirectorSettings settings, ControllerFacts facts, NodeName node) =>
        facts.GoneFor.TryGetValue(node, out var gone) && gone >= settings.ReplaceAfter
        && state.Nodes.TryGetValue(node, out var record) && record.Incarnation != RecoveryRecord.NoDirectory
        && DrainRules.IsDone(state, new Drain([node]));
}
