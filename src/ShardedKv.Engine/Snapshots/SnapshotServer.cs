using System.Diagnostics.CodeAnalysis;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Snapshots;

/// <summary>Decides what is answered next to those who fetch a replica's snapshots. It keeps nothing of who fetches: each question names its chunks. Pure.</summary>
/// <typeparam name="TOrigin">Takes the answer.</typeparam>
internal sealed class SnapshotServer<TOrigin>
{
    /// <summary>Questions that wait; beyond it they are dropped, and asked again.</summary>
    private const int QuestionsMax = 64;

    private readonly QuestionTurns<TOrigin> questions = new(QuestionsMax);

    // Read-only replicas have a queue of their own, which is served only while no other replica waits.
    private readonly QuestionTurns<TOrigin> readOnlyQuestions = new(QuestionsMax);
    private readonly Dictionary<SnapshotId, int> made = [];

    public bool HasQuestions => questions.Count + readOnlyQuestions.Count > 0;

    public void Made(SnapshotId id, int chunks) => made[id] = chunks;

    public void Drop(SnapshotId id) => made.Remove(id);

    /// <param name="from">The replica that asks.</param>
    /// <param name="asked">The manifest or chunks.</param>
    /// <param name="isReadOnly">The replica that asks is on a read-only node.</param>
    public void Ask(TOrigin origin, ReplicaId from, SnapshotId id, SnapshotStep asked, bool isReadOnly = false)
    {
        var question = new SnapshotQuestion<TOrigin>(origin, from, id, null, 0) { IsOfReadOnly = isReadOnly };
        (isReadOnly ? readOnlyQuestions : questions).TryAdd(asked is SnapshotStep.AskChunks chunks
            ? question with { Next = chunks.First, Left = Math.Clamp(chunks.Count, 0, FetchOptions.WindowChunksMax) }
            : question);
    }

    /// <summary>One chunk at a time, so that what else arrives comes between.</summary>
    /// <param name="isThere">False: no such snapshot is made here.</param>
    /// <returns>False: nothing is to be answered. There may be more questions.</returns>
    public bool TryNext([NotNullWhen(true)] out SnapshotQuestion<TOrigin>? question, out bool isThere)
    {
        isThere = false;
        var turns = questions.Count > 0 ? questions : readOnlyQuestions;
        if (!turns.TryTake(out question))
        {
            return false;
        }

        isThere = made.TryGetValue(question.Id, out var chunks);
        if (!isThere || question.Next is not { } next)
        {
            return true;
        }

        if (question.Left == 0 || next < 0 || next >= chunks)
        {
            return false;
        }

        turns.PutBack(question with { Next = next + 1, Left = question.Left - 1 });
        return true;
    }
}
