using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Handles the messages of the controller's actor, for one term of the meta group (g0).</summary>
/// <remarks>The class does no I/O and is not thread-safe. The actor and the simulator both run it. Its answers can be
/// late, and a deposed controller can run beside its successor for a moment. That is safe, because each command names
/// the epoch and the versions that it rests on.</remarks>
internal sealed class ControllerCore(NodeName self, Term term, PlannerSettings settings, bool spreadsLeaders)
{
    private readonly ClusterController _controller = new(self, settings, spreadsLeaders);
    private ControllerInput.Round? _round;
    private RequestId? _warnedOf;

    /// <returns>Null if the node has nothing to do.</returns>
    public ControllerOutput? Handle(ControllerInput input)
    {
        switch (input)
        {
            case ControllerInput.Round(var meta, var view, var distances) round:
                (_round, _controller.Distances) = (round, distances);
                return _controller.Observe(view.Now, term, meta, view.Reachable, view.Stopping)
                    ? new(term, [new ClusterEffect.AskReports()], RoundEnd: null)
                    : EndRound(round);
            case ControllerInput.OwnReport own:
                _controller.RecordReport(own.Facts);
                return EndRound(_round!);
            case ControllerInput.Report report:
                _controller.RecordReport(report.Facts);
                return null;
            case ControllerInput.Proposal proposal:
                return IsAllowed(proposal) ? new(term, [Propose(proposal.Command)], RoundEnd: null) : null;
            default:
                throw new InvalidOperationException($"no case for {input.GetType().Name}");
        }
    }

    private static ClusterEffect.Propose Propose(MetaCommand command) => new(MetaCommandCodec.Encode(command));

    private ControllerOutput EndRound(ControllerInput.Round round)
    {
        var (meta, effects) = (round.Meta, new List<ClusterEffect>());
        var step = _controller.Next(meta, round.View.Bootstrap!);
        if (step?.Reason is { } reason)
        {
            effects.Add(new ClusterEffect.Explain(reason));
        }

        // A node's replacement is refused whenever that node comes back. That is not a failure, so it is not logged.
        if (step is ControllerStep.Propose { Command: FinishOperation { Outcome: OperationRefused refused } finish }
            && finish.Operation != _warnedOf
            && meta?.OperationOf(finish.Operation)?.Body is not Drain { Retirement: not null })
        {
            _warnedOf = finish.Operation;
            effects.Add(new ClusterEffect.Warn($"Operation {finish.Operation} has failed: {refused.Reason}"));
        }

        effects.AddRange(step switch
        {
            ControllerStep.Propose next => [Propose(next.Command)],
            ControllerStep.HandOver next => [new ClusterEffect.HandOver(next.Move, next.From)],
            _ => Array.Empty<ClusterEffect>(),
        });
        return new(term, effects, new(_controller.BalanceState, meta is null ? null : _controller.ZoneWarning(meta)));
    }

    /// <summary>A command that is not allowed is dropped, and its sender proposes it again. Registering a second
    /// process under a node's name would displace the first, which may have ended by then.</summary>
    private bool IsAllowed(ControllerInput.Proposal proposal) => proposal.Command switch
    {
        RegisterNode register => !_controller.IsNameInUseElsewhere(
            register.Node, proposal.View.Reachable.Where(other => proposal.Meta?.IsReadOnly(other) != true)),
        RaiseLevel raise => proposal.Meta is { } meta && _controller.IsSupported(meta, raise.FeatureLevel),
        _ => true,
    };
}
