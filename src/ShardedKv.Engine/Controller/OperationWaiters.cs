using ShardedKv.Actors.Controller;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Tracks the callers that wait on this node for cluster operations. It proposes each operation to g0 until
/// g0's state contains it, and answers when the state shows its outcome or the caller's deadline passes.</summary>
/// <remarks>Each caller is answered exactly once. An operation that g0 does not contain is reported as refused only if
/// a confirmed state justifies that and this node has never proposed it for this caller. After a proposal the outcome
/// is reported as unknown, because g0 may still accept it.</remarks>
internal sealed class OperationWaiters<TAsker>(
    Queue<ClusterEffect> effects, MetaProposals proposals, MetaConfirmations confirmations)
{
    /// <summary>The most callers that may wait at once. Further callers are refused.</summary>
    private const int WaitingMax = 256;

    // The least time between two proposals of an operation, however often the state changes. Each proposal costs g0 a
    // log entry.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly MetaNodeRotation targets = new();
    private readonly List<Waiting> waiting = [];

    /// <summary>Whether a caller is waiting. If so, <see cref="Advance"/> is needed sooner than the node's next
    /// tick.</summary>
    public bool HasWaiters => waiting.Count > 0;

    /// <summary>Adds a caller. The next <see cref="Advance"/> proposes its operation.</summary>
    /// <param name="id">Identifies the operation. A retry with the same ID is the same operation.</param>
    /// <param name="until">The deadline, at which the caller is told how far the operation has come.</param>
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

    /// <summary>Advances every waiting operation. Call it when g0's state has changed or was confirmed, and when time
    /// has passed.</summary>
    public void Advance(MetaState? meta, ClusterView view)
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

    /// <summary>Returns the caller's answer, or null if the caller has to keep waiting.</summary>
    private OperationAnswer? Next(Waiting waiting, MetaState? meta, ClusterView view)
    {
        var isOver = view.Now >= waiting.Until;
        var state = waiting.Confirmed is { } confirmed && confirmed.Version > (meta?.Version ?? 0) ? confirmed : meta;
        if (state?.OperationOf(waiting.Id) is { } operation)
        {
            return Outcome(operation, waiting.Operation) ?? (isOver ? new OperationAnswer.Pending() : null);
        }

        // Wait for the first configuration, which the controller publishes by itself. An earlier proposal would be
        // refused, and g0 may remember that refusal under the operation's ID.
        if (state is not { Configurations.IsEmpty: false })
        {
            return isOver
                ? new OperationAnswer.Unknown("the node has not received the cluster's configuration yet")
                : null;
        }

        // The check runs here too, because a refused submission leaves no trace in g0's state. This node's copy may be
        // stale, so a refusal needs a confirmed state.
        var fault = OperationRules.RefusalOnSubmission(state, waiting.Operation);
        if (fault is not null && waiting.Confirmed is not null && waiting.IsPastProposal(waiting.AskedAt))
        {
            // A proposal can be delayed for any time, and g0 accepts it if the reason for refusing has passed by then.
            var reason = RefusalWording.Of(fault, state, waiting.Operation);
            return waiting.Operation is Drain { Nodes: [_, ..] nodes } && nodes.All(state.IsKeptOut)
                ? new OperationAnswer.Done(state.LastConfiguration().Number)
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
            proposals.Propose(
                new SubmitOperation(waiting.Id, waiting.Operation), view.Local, targets.Next(meta, view.Reachable));
        }

        return null;
    }

    private void Confirm(Waiting waiting, MonotonicTime now)
    {
        if (!waiting.IsAsked && waiting.IsPastProposal(now))
        {
            waiting.Ask(now);
            confirmations.Ask(waiting.Until, waiting.HandleConfirmation);
        }
    }

    private static OperationAnswer? Outcome(Operation operation, OperationBody asked) => operation switch
    {
        _ when !operation.Body.IsSameAs(asked) => new OperationAnswer.OtherOperation(),
        { Outcome: OperationDone done } => new OperationAnswer.Done(done.Number),
        { Outcome: OperationRefused refused } => new OperationAnswer.Refused(refused.Reason),
        _ => null,
    };

    /// <summary>A caller that waits for the outcome of one operation.</summary>
    private sealed class Waiting(TAsker asker, RequestId id, OperationBody operation, MonotonicTime until)
    {
        private MonotonicTime askingSince;

        public TAsker Asker => asker;

        public RequestId Id => id;

        public OperationBody Operation => operation;

        public MonotonicTime Until => until;

        /// <summary>When the operation was last proposed. Null until the first proposal.</summary>
        public MonotonicTime? ProposedAt { get; set; }

        /// <summary>A state of g0 that was current at <see cref="AskedAt"/> or later. Null if no state has been
        /// confirmed.</summary>
        public MetaState? Confirmed { get; private set; }

        /// <summary>Whether a request for a confirmed state of g0 is outstanding.</summary>
        public bool IsAsked { get; private set; }

        /// <summary>When <see cref="Confirmed"/> was asked for.</summary>
        public MonotonicTime AskedAt { get; private set; }

        /// <summary>Whether the retry interval of the last proposal, if any, had passed by that time. An earlier state
        /// of g0 does not justify a refusal, because g0 may still accept that proposal.</summary>
        public bool IsPastProposal(MonotonicTime time) =>
            ProposedAt is not { } at || time.Milliseconds - at.Milliseconds >= RetryInterval.TotalMilliseconds;

        public void Ask(MonotonicTime now) => (IsAsked, askingSince) = (true, now);

        public void HandleConfirmation(MetaConfirmation answer)
        {
            Confirmed = (answer as MetaConfirmation.Confirmed)?.State;
            (IsAsked, AskedAt) = (false, askingSince);
        }
    }
}
