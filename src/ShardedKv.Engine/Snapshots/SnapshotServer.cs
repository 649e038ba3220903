using System.Diagnostics.CodeAnalysis;
using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Engine.Snapshots;

/// <summary>Decides which request for this replica's snapshots is answered next. It keeps no state between the requests
/// of a fetch, because each names the chunks that it wants. The class does no I/O.</summary>
/// <typeparam name="TOrigin">Identifies the recipient of the answer.</typeparam>
internal sealed class SnapshotServer<TOrigin>
{
    /// <summary>The capacity of each queue. Further requests are dropped, and their senders retry.</summary>
    private const int QuestionsMax = 64;

    private readonly SnapshotRequestQueue<TOrigin> questions = new(QuestionsMax);

    // Read-only replicas have a queue of their own, which is served only while no other replica waits.
    private readonly SnapshotRequestQueue<TOrigin> readOnlyQuestions = new(QuestionsMax);
    private readonly Dictionary<SnapshotId, int> made = [];

    public bool HasQuestions => questions.Count + readOnlyQuestions.Count > 0;

    public void Made(SnapshotId id, int chunks) => made[id] = chunks;

    public void Drop(SnapshotId id) => made.Remove(id);

    /// <summary>Queues a request.</summary>
    /// <param name="from">The requesting replica.</param>
    /// <param name="asked">A request for the manifest or for chunks.</param>
    /// <param name="isReadOnly">Whether the requesting replica is on a read-only node.</param>
    public void Enqueue(TOrigin origin, ReplicaId from, SnapshotId id, SnapshotStep asked, bool isReadOnly = false)
    {
        var question = new SnapshotQuestion<TOrigin>(origin, from, id, null, 0) { IsOfReadOnly = isReadOnly };
        (isReadOnly ? readOnlyQuestions : questions).TryAdd(asked is SnapshotStep.AskChunks chunks
            ? question with { Next = chunks.First, Left = Math.Clamp(chunks.Count, 0, FetchOptions.WindowChunksMax) }
            : question);
    }

    /// <summary>Takes the next manifest or chunk to send. It yields one chunk at a time, so that the caller can handle
    /// other messages in between.</summary>
    /// <param name="isThere">False if the requested snapshot does not exist here.</param>
    /// <returns>False if this call has nothing to send. Further requests may still be queued; see
    /// <see cref="HasQuestions"/>.</returns>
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
