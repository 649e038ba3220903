using System.Buffers.Binary;
using ShardedKv.Actors.Controller;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>
/// Has a replica of g0, this node's own or another node's, confirm what g0's state is, for those who must not be told by a copy that lags. One question
/// is out at a time, for all who came before it; when its answer stays away it is asked again, and elsewhere.
/// </summary>
/// <remarks>Rejected: to go by a copy's age, which a clock would have to vouch for. Requests for keys never wait for any of this. Nodes of older programs do
/// not answer such questions, and the next one is asked.</remarks>
/// <param name="effects">Where questions and answers to other nodes go.</param>
/// <param name="firstQuestion">Another one in each life, at random: an answer that a restart outlived must name no question of the next life.</param>
internal sealed class MetaConfirmations(Queue<ClusterEffect> effects, long firstQuestion)
{
    /// <summary>Askers that wait at a time; the next is sent away.</summary>
    public const int WaitingMax = 1024;

    // Longer than a round of g0's takes on a busy node, shorter than anybody's patience.
    private static readonly TimeSpan AskAgain = TimeSpan.FromMilliseconds(250);

    private readonly MetaTurns turns = new();
    private readonly List<Waiting> waiting = [];
    private long asked = firstQuestion;
    private MonotonicTime askedAt;
    private bool isOut;

    /// <summary>Sooner than the node's own tick while somebody waits.</summary>
    public bool IsWaitedFor => waiting.Count > 0;

    /// <summary>The question is sent by the next <see cref="Look"/>.</summary>
    /// <param name="until">Then the answer is that none came.</param>
    public void Ask(MonotonicTime until, Action<MetaConfirmation> answer)
    {
        if (waiting.Count >= WaitingMax)
        {
            answer(new MetaConfirmation.NotConfirmed(
                $"the limit of {WaitingMax} callers waiting for the meta group's state on this node is reached"));
            return;
        }

        // Not the question that is out: its answer may be older than this asker.
        waiting.Add(new Waiting(asked + 1, until, answer));
    }

    /// <summary>Somebody has asked, or some time has passed.</summary>
    public void Look(MetaState? known, ClusterView view)
    {
        End(waiting => view.Now >= waiting.Until, new MetaConfirmation.NotConfirmed(
            "no leader of the meta group (g0) confirmed the cluster's state in time"));
        if (waiting.Count == 0 || (isOut && view.Now.Milliseconds - askedAt.Milliseconds < AskAgain.TotalMilliseconds))
        {
            return;
        }

        (isOut, askedAt) = (true, view.Now);
        var question = new MetaQuestion(++asked, known?.Version ?? 0);
        if (view.Local is { Leader: not null, MayConfirm: true })
        {
            effects.Enqueue(new ClusterEffect.Confirm(null, question));
        }
        else if (turns.Next(known, view.There) is { } node)
        {
            effects.Enqueue(new ClusterEffect.Tell(node, ClusterMessageKind.AskConfirmation, question.Encode()));
        }
    }

    /// <summary>Another node asked, and this one's replica has confirmed a read.</summary>
    public static ReadOnlyMemory<byte> Encode(MetaQuestion question, MetaState confirmed)
    {
        var number = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(number, question.Number);
        return confirmed.Version > question.Known ? (byte[])[.. number, .. MetaStateCodec.Encode(confirmed)] : number;
    }

    /// <summary>Another node's replica has confirmed a read.</summary>
    /// <param name="known">The newest state that this node has.</param>
    /// <exception cref="CoreFormatException">The message cannot be read.</exception>
    /// <exception cref="ArgumentException">There are too few bytes.</exception>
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

    /// <param name="confirmed">Null: the answer to a question of a life that knew more.</param>
    public void Confirmed(long question, MetaState? confirmed, MetaState? known)
    {
        if (confirmed is null || question > asked)
        {
            return;
        }

        isOut &= question < asked;
        var newest = known is not null && known.Version > confirmed.Version ? known : confirmed;
        End(waiting => waiting.Question <= question, new MetaConfirmation.Confirmed(newest));
    }

    private void End(Predicate<Waiting> which, MetaConfirmation answer)
    {
        var ended = waiting.FindAll(which);
        waiting.RemoveAll(which);
        ended.ForEach(waiting => waiting.Answer(answer));
    }

    /// <param name="Question">The first whose answer confirms for it.</param>
    private sealed record Waiting(long Question, MonotonicTime Until, Action<MetaConfirmation> Answer);
}
