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
    private readonly Dictionary<SnapshotId, int> made = [];

    public bool HasQuestions => questions.Count > 0;

    public void Made(SnapshotId id, int chunks) => made[id] = chunks;

    public void Drop(SnapshotId id) => made.Remove(id);

    /// <param name="from">The replica that asks.</param>
    /// <param name="asked">The manifest or chunks.</param>
    public void Ask(TOrigin origin, ReplicaId from, SnapshotId id, SnapshotStep asked) => questions.TryAdd(asked is SnapshotStep.AskChunks chunks
        ? new SnapshotQuestion<TOrigin>(origin, from, id, chunks.First, Math.Clamp(chunks.Count, 0, FetchOptions.WindowChunksMax))
        : new SnapshotQuestion<TOrigin>(origin, from, id, null, 0));

    /// <summary>One chunk at a time, so that what else arrives comes between.</summary>
    /// <param name="isThere">False: no such snapshot is made here.</param>
    /// <returns>False: nothing is to be answered. There may be more questions.</returns>
    public bool TryNext([NotNullWhen(true)] out SnapshotQuestion<TOrigin>? question, out bool isThere)
    {
        isThere = false;
        if (!questions.TryTake(out question))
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

        questions.PutBack(question with { Next = next + 1, Left = question.Left - 1 });
        return true;
    }
}
