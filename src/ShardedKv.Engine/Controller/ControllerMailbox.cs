using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>A node's side of the controller. It has one started whenever the node leads the meta group (g0), which
/// makes the controller a singleton without an election of its own.</summary>
/// <remarks>Only one round is under way at a time, so a slow controller's mailbox does not grow.</remarks>
internal sealed class ControllerMailbox(Queue<ClusterEffect> effects)
{
    private Term? _term;
    private bool _isInRound;
    private bool _isRoundDue;

    /// <summary>Null unless the controller runs on this node.</summary>
    public ControllerStatus? Status { get; private set; }

    /// <summary>Call before any other method, whenever the node may have gained or lost the leadership.</summary>
    public void StartOrStop(ClusterView view)
    {
        var term = view.Bootstrap is null ? null : view.Local?.Leads;
        if (term != _term)
        {
            (_term, _isInRound, _isRoundDue, Status) = (term, false, false, null);
            effects.Enqueue(new ClusterEffect.ReplaceController(term));
        }
    }

    public void Tell(ControllerInput input)
    {
        if (_term is not null)
        {
            effects.Enqueue(new ClusterEffect.TellController(input));
        }
    }

    public void BeginRound(MetaState? meta, ClusterView view, NodeDistances distances)
    {
        _isRoundDue = _isInRound;
        if (_term is not null && !_isInRound)
        {
            _isInRound = true;
            Tell(new ControllerInput.Round(meta, view, distances.Snapshot()));
        }
    }

    /// <param name="own">Builds this node's report.</param>
    /// <returns>True if a round was put off, and can begin now.</returns>
    public bool Receive(ControllerOutput output, Func<NodeFacts> own)
    {
        if (output.Term != _term)
        {
            return false;
        }

        foreach (var effect in output.Effects)
        {
            effects.Enqueue(effect);
            if (effect is ClusterEffect.AskReports)
            {
                Tell(new ControllerInput.OwnReport(own()));
            }
        }

        (Status, _isInRound) = (output.RoundEnd ?? Status, _isInRound && output.RoundEnd is null);
        return _isRoundDue && !_isInRound;
    }
}
