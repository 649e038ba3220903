using ShardedKv.Actors.Controller;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Deployments;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Takes the operations that are asked for at this node to g0, again until g0's state shows them, and answers when it shows how they ended.</summary>
internal sealed class OperationAskers<TAsker>(Queue<ClusterEffect> effects, MetaProposals proposals, MetaConfirmations confirmations)
{
    /// <summary>Askers that wait at a time; the next is sent away.</summary>
    private const int WaitingMax = 256;

    // Whatever is confirmed for others, and however often: each time costs g0 an entry.
    private static readonly TimeSpan ProposeAgain = TimeSpan.FromMilliseconds(50);

    private readonly MetaTurns turns = new();
    private readonly List<Waiting> waiting = [];

    /// <summary>Sooner than the node's own tick while somebody waits.</summary>
    public bool IsWaitedFor => waiting.Count > 0;

    public DepartedNodes Departed { get; } = new();

    /// <summary>Sent by the next <see cref="Look"/>.</summary>
    /// <param name="id">The same again is the same operation.</param>
    /// <param name="until">Then the asker hears how far it has come.</param>
    public void Ask(TAsker asker, RequestId id, OperationBody operation, MonotonicTime until)
    {
        if (waiting.Count >= WaitingMax)
        {
            effects.Enqueue(new ClusterEffect.AnswerOperation<TAsker>(
                asker, new OperationAnswer.Unknown(
                    $"the limit of {WaitingMax} callers waiting for operations on this node is reached")));
            return;
        }

        waiting.Add(new Waiting(asker, id, operation, until));
    }

    /// <summary>g0's state has changed or was confirmed, or some time has passed.</summary>
    public void Look(MetaState? meta, ClusterView view)
    {
        for (var i = waiting.Count - 1; i >= 0; i--)
        {
            if (Next(waiting[i], meta, view) is { } answer)
            {
                effects.Enqueue(new ClusterEffect.AnswerOperation<TAsker>(waiting[i].Asker, answer));
                waiting.RemoveAt(i);
            }
        }
    }

    /// <returns>Null: it goes on waiting.</returns>
    private OperationAnswer? Next(Waiting waiting, MetaState? meta, ClusterView view)
    {
        var isOver = view.Now >= waiting.Until;
        var state = waiting.Confirmed is { } confirmed && confirmed.Version > (meta?.Version ?? 0) ? confirmed : meta;
        if (state?.OperationOf(waiting.Id) is { } operation)
        {
            return Outcome(operation, waiting.Operation, state) ?? (isOver ? new OperationAnswer.Pending() : null);
        }

        // The first configuration comes by itself. Proposed before it, the operation would be refused, and g0 remembers what it has answered to an id.
        if (state is not { Configurations.IsEmpty: false })
        {
            return isOver
                ? new OperationAnswer.Unknown("the node has not received the cluster's configuration yet")
                : null;
        }

        // Judged here too: a refused submission leaves no trace in g0. But this node's copy may lack what would make room for it.
        var fault = OperationRules.FaultOnSubmission(state, waiting.Operation);
        if (fault is not null && waiting.Confirmed is not null && waiting.IsPastProposal(waiting.AskedAt))
        {
            // A proposal can be late by any time, and g0 accepts it if the reason has passed by then.
            var reason = RefusalWording.Of(fault, state, waiting.Operation);
            return waiting.Operation is Drain drain && Departed.WasDone(state, drain)
                ? Done(drain, state.LastConfiguration().Number, state)
                : waiting.ProposedAt is null ? new OperationAnswer.Refused(reason)
                : new OperationAnswer.Unknown(
                    $"the operation cannot be carried out now, but was sent before that was known: {reason}");
        }

        if (isOver)
        {
            return new OperationAnswer.Unknown(
                fault is null
                    ? "no leader of the meta group (g0) accepted the operation in time"
                    : $"the node's copy of the cluster's state says that {fault}, "
                        + "but no leader of the meta group (g0) confirmed this in time");
        }

        if (fault is not null)
        {
            Confirm(waiting, view.Now);
        }
        else if (waiting.IsPastProposal(view.Now))
        {
            waiting.ProposedAt = view.Now;
            proposals.Propose(new SubmitOperation(waiting.Id, waiting.Operation), view.Local, turns.Next(meta, view.There));
        }

        return null;
    }

    private void Confirm(Waiting waiting, MonotonicTime now)
    {
        if (!waiting.IsAsked && waiting.IsPastProposal(now))
        {
            waiting.Ask(now);
            confirmations.Ask(waiting.Until, waiting.Take);
        }
    }

    private OperationAnswer.Done Done(OperationBody asked, ConfigNumber number, MetaState state)
    {
        var warning = asked is Drain drain ? Departed.Warning(state, drain) : null;
        if (warning is not null)
        {
            effects.Enqueue(new ClusterEffect.Warn($"A drain has succeeded with a warning: {warning}."));
        }

        return new OperationAnswer.Done(number) { Warning = warning };
    }

    private OperationAnswer? Outcome(Operation operation, OperationBody asked, MetaState state) => operation switch
    {
        _ when !operation.Body.IsSameAs(asked) => new OperationAnswer.OtherOperation(),
        { Outcome: OperationDone done } => Done(asked, done.Number, state),
        { Outcome: OperationRefused refused } => new OperationAnswer.Refused(refused.Reason),
        _ => null,
    };

    private sealed class Waiting(TAsker asker, RequestId id, OperationBody operation, MonotonicTime until)
    {
        private MonotonicTime askingSince;

        public TAsker Asker => asker;

        public RequestId Id => id;

        public OperationBody Operation => operation;

        public MonotonicTime Until => until;

        /// <summary>When it was last proposed; null until then.</summary>
        public MonotonicTime? ProposedAt { get; set; }

        /// <summary>A state of g0 that is no older than the question; null: none is known to be.</summary>
        public MetaState? Confirmed { get; private set; }

        /// <summary>A confirmed state of g0 has been asked for.</summary>
        public bool IsAsked { get; private set; }

        /// <summary>When <see cref="Confirmed"/> was asked for.</summary>
        public MonotonicTime AskedAt { get; private set; }

        /// <summary>Whether the last proposal, if any, had had its time by then. An earlier state of g0 does not
        /// justify a refusal, because g0 may still accept that proposal.</summary>
        public bool IsPastProposal(MonotonicTime time) =>
            ProposedAt is not { } at || time.Milliseconds - at.Milliseconds >= ProposeAgain.TotalMilliseconds;

        public void Ask(MonotonicTime now) => (IsAsked, askingSince) = (true, now);

        public void Take(MetaConfirmation answer)
        {
            Confirmed = (answer as MetaConfirmation.Confirmed)?.State;
            (IsAsked, AskedAt) = (false, askingSince);
        }
    }
}
