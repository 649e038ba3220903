using System.Diagnostics;
using Akka.Event;
using ShardedKv.Actors.Peers;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Operations;
using ShardedKv.Engine.Recoveries;

namespace ShardedKv.Actors.Recoveries;

/// <summary>Does what <see cref="RecoveryPlanner"/> and <see cref="RecoveryRun"/> decide, at the node that an operator
/// has asked. Any thread.</summary>
internal sealed class ClusterRecovery(NodeName self, NodeCalls calls, ILoggingAdapter log)
{
    /// <summary>Plans and recoveries that may run at once. Each keeps asking every node for all that it has.</summary>
    private const int CallersMax = 4;

    private static readonly TimeSpan RoundPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan CallTimeout = 2 * LocalRecovery.AskTimeout;

    private int _callers;

    public Task<RecoveryAnswer> PlanAsync(TimeSpan wait) =>
        AdmittedAsync(async () => (await InspectAsync(Stopwatch.StartNew(), wait).ConfigureAwait(false)).Answer);

    public Task<RecoveryAnswer> RecoverAsync(RecoveryPlan confirmed, TimeSpan wait) => AdmittedAsync(async () =>
    {
        var watch = Stopwatch.StartNew();
        var inspection = await InspectAsync(watch, wait).ConfigureAwait(false);
        if (inspection is not { Answer: RecoveryAnswer.Planned { Plan: var plan }, Survivors: { } survivors })
        {
            return inspection.Answer;
        }

        if (RecoveryPlanner.Excess(plan, confirmed) is { } excess)
        {
            return new RecoveryAnswer.Refused($"{excess}; make a new plan");
        }

        log.Warning(
            "Recovering the cluster with {0}. Giving up: {1}. Shards that may lose writes: {2}",
            Text(plan.Survivors), Text(plan.LostNodes), Text(plan.ShardsAtRisk));
        var run = new RecoveryRun(survivors, plan, confirmed, (ushort)Random.Shared.Next(ushort.MaxValue));
        var outcome = await RunAsync(run, plan, watch, wait).ConfigureAwait(false);
        log.Warning("{0}", outcome is RecoveryAnswer.Unfinished unfinished
            ? $"The recovery did not finish: {unfinished.Reason}"
            : "The cluster is recovered");
        return outcome;
    });

    private static string Text<T>(IReadOnlyCollection<T> items) => items.Count == 0 ? "none" : string.Join(", ", items);

    private async Task<RecoveryAnswer> AdmittedAsync(Func<Task<RecoveryAnswer>> work)
    {
        try
        {
            return Interlocked.Increment(ref _callers) > CallersMax
                ? new RecoveryAnswer.Refused($"{CallersMax} plans or recoveries are already running at this node")
                : await work().ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _callers);
        }
    }

    private async Task<Inspection> InspectAsync(Stopwatch watch, TimeSpan wait)
    {
        while (true)
        {
            var own = await SurveyAsync([self]).ConfigureAwait(false);
            var others = await SurveyAsync(own.SelectMany(survey => survey.Heard)).ConfigureAwait(false);
            var inspection = RecoveryPlanner.Inspect(self, [.. own, .. others]);
            if (inspection.IsFinal || watch.Elapsed + CallTimeout >= wait)
            {
                return inspection;
            }

            await Task.Delay(RoundPause).ConfigureAwait(false);
        }
    }

    private async Task<RecoveryAnswer> RunAsync(RecoveryRun run, RecoveryPlan plan, Stopwatch watch, TimeSpan wait)
    {
        do
        {
            var orders = run.Next(await SurveyAsync(plan.Survivors).ConfigureAwait(false));
            if (run.Outcome is { } outcome)
            {
                return outcome;
            }

            await Task.WhenAll(
                orders.Select(one => TryCallAsync(one.Node, NodeCallKind.RecoveryOrders, SurveyCodec.Encode(one))))
                .ConfigureAwait(false);
            await Task.Delay(RoundPause).ConfigureAwait(false);
        }
        while (watch.Elapsed < wait);

        return new RecoveryAnswer.Unfinished($"the time was over while it waited for {run.WaitingFor}");
    }

    /// <returns>Of the nodes that answer.</returns>
    private async Task<List<NodeSurvey>> SurveyAsync(IEnumerable<NodeName> nodes)
    {
        var answers = await Task.WhenAll(nodes.Select(node => TryCallAsync(node, NodeCallKind.Survey, [])))
            .ConfigureAwait(false);
        return [.. answers.OfType<ReadOnlyMemory<byte>>().Select(SurveyCodec.DecodeSurvey)];
    }

    private async Task<ReadOnlyMemory<byte>?> TryCallAsync(NodeName node, NodeCallKind kind, byte[] body)
    {
        try
        {
            return await calls.CallAsync(node, kind, body, CallTimeout, CancellationToken.None).ConfigureAwait(false);
        }
        catch (NodeCallException failure)
        {
            log.Debug("A call for a recovery failed: {0}", failure.Message);
            return null;
        }
    }
}
