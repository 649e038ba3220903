using System.Buffers.Binary;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Makes linearizable reads of g0's state for callers that must not see a stale copy. It asks this node's
/// replica of g0 if it can, and otherwise another node's.</summary>
/// <remarks>
/// <para>Reads are batched. One numbered question is outstanding at a time, and its answer serves only the callers that
/// arrived before it was sent. If no answer comes, a new question is sent, to the next node if it was not a local one.
/// Each caller is answered exactly once.</para>
/// <para>Requests for keys never wait for these reads. Trusting a copy by its age was rejected, because that would
/// depend on clocks.</para>
/// </remarks>
/// <param name="effects">The queue that receives the questions and the states to adopt.</param>
/// <param name="firstQuestion">A random number that is chosen anew at each start of the node, so that an answer from
/// before a restart matches no later question.</param>
internal sealed class MetaConfirmations(Queue<ClusterEffect> effects, long firstQuestion)
{
    /// <summary>The most callers that may wait at once. Further callers are refused.</summary>
    public const int WaitingMax = 1024;

    // The retry interval is longer than a quorum round of g0 on a busy node, and shorter than callers' timeouts.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    private readonly MetaNodeRotation targets = new();
    private readonly List<Waiting> waiting = [];
    private long asked = firstQuestion;
    private MonotonicTime askedAt;
    private bool isOutstanding;

    /// <summary>Whether a caller is waiting. If so, <see cref="Advance"/> is needed sooner than the node's next
    /// tick.</summary>
    public bool HasWaiters => waiting.Count > 0;

    /// <summary>Adds a caller. The next <see cref="Advance"/> sends the question.</summary>
    /// <param name="until">The deadline, at which the caller is told that the state was not confirmed.</param>
    public void Ask(MonotonicTime until, Action<MetaConfirmation> answer)
    {
        if (waiting.Count >= WaitingMax)
        {
            answer(new MetaConfirmation.NotConfirmed(
                $"the limit of {WaitingMax} callers waiting for the meta group's state on this node is reached"));
            return;
        }

        // The caller needs the next question. The answer to the outstanding one may have been read before this call.
        waiting.Add(new Waiting(asked + 1, until, answer));
    }

    /// <summary>Fails the callers whose deadline has passed, and sends a question if one is due. Call it after
    /// <see cref="Ask"/> and when time has passed.</summary>
    public void Advance(MetaState? known, ClusterView view)
    {
        AnswerWaiters(waiting => view.Now >= waiting.Until, new MetaConfirmation.NotConfirmed(
            "no leader of the meta group (g0) confirmed the cluster's state in time"));
        if (waiting.Count == 0
            || (isOutstanding && view.Now.Milliseconds - askedAt.Milliseconds < RetryInterval.TotalMilliseconds))
        {
            return;
        }

        (isOutstanding, askedAt) = (true, view.Now);
        var question = new MetaQuestion(++asked, known?.Version ?? 0);
        if (view.Local is { Leader: not null, MayConfirm: true })
        {
            effects.Enqueue(new ClusterEffect.Confirm(null, question));
        }
        else if (targets.Next(known, view.Reachable) is { } node)
        {
            effects.Enqueue(new ClusterEffect.Tell(node, ClusterMessageKind.AskConfirmation, question.Encode()));
        }
    }

    /// <summary>Encodes the answer to another node's question. The state is omitted if that node has it
    /// already.</summary>
    public static ReadOnlyMemory<byte> Encode(MetaQuestion question, MetaState confirmed)
    {
        var number = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(number, question.Number);
        return confirmed.Version > question.Known ? (byte[])[.. number, .. MetaStateCodec.Encode(confirmed)] : number;
    }

    /// <summary>Handles another node's answer to a question.</summary>
    /// <param name="known">The newest state that this node has.</param>
    /// <exception cref="CoreFormatException">The message cannot be read.</exception>
    /// <exception cref="ArgumentException">The message is too short.</exception>
    public void Receive(ReadOnlyMemory<byte> answer, MetaState? known)
    {
        var question = BinaryPrimitives.ReadInt64BigEndian(answer.Span);
        var confirmed = known;
        if (answer[sizeof(long)..] is { IsEmpty: false } bytes)
        {
            confirmed = MetaStateCodec.Decode(bytes);
            effects.Enqueue(new ClusterEffect.Adopt(confirmed, bytes));
        }

        Confirmed(question, confirmed, known);
    }

    /// <summary>Answers the callers that this question covers, with the newer of the two states.</summary>
    /// <param name="confirmed">Null if the answer omits the state and this node has none. Such an answer was meant for
    /// the node before it restarted, and is ignored.</param>
    public void Confirmed(long question, MetaState? confirmed, MetaState? known)
    {
        if (confirmed is null || question > asked)
        {
            return;
        }

        isOutstanding &= question < asked;
        var newest = known is not null && known.Version > confirmed.Version ? known : confirmed;
        AnswerWaiters(waiting => waiting.Question <= question, new MetaConfirmation.Confirmed(newest));
    }

    private void AnswerWaiters(Predicate<Waiting> which, MetaConfirmation answer)
    {
        var ended = waiting.FindAll(which);
        waiting.RemoveAll(which);
        ended.ForEach(waiting => waiting.Answer(answer));
    }

    /// <summary>A caller that waits for a confirmed state.</summary>
    /// <param name="Question">The number of the first question whose answer is recent enough for this caller.</param>
    private sealed record Waiting(long Question, MonotonicTime Until, Action<MetaConfirmation> Answer);
}
