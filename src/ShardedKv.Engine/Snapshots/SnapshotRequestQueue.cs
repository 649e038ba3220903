using System.Diagnostics.CodeAnalysis;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Snapshots;

/// <summary>Queues requests for snapshots, and serves the requesting replicas round-robin, one chunk each.</summary>
/// <remarks>The requests of one replica are served in order, because it cannot use a chunk that arrives before the one
/// that it waits for, and would have to request it again.</remarks>
/// <typeparam name="TOrigin">Identifies the recipient of the answer.</typeparam>
internal sealed class SnapshotRequestQueue<TOrigin>(int max)
{
    // One queue for each requesting replica, in round-robin order. No queue is empty.
    private readonly LinkedList<(ReplicaId From, LinkedList<SnapshotQuestion<TOrigin>> Questions)> queues = new();

    public int Count { get; private set; }

    /// <summary>False: as many wait as may. Who fetches asks again.</summary>
    /// <returns>False if the queue is full. The request is then dropped, and its sender retries.</returns>
    public bool TryAdd(SnapshotQuestion<TOrigin> question)
    {
        if (Count >= max)
        {
            return false;
        }

        Count++;
        QueueOfSender(question).AddLast(question);
        return true;
    }

    /// <summary>Takes the oldest request of the replica that is next in the rotation.</summary>
    public bool TryTake([NotNullWhen(true)] out SnapshotQuestion<TOrigin>? question)
    {
        question = queues.First?.Value.Questions.First!.Value;
        if (question is null)
        {
            return false;
        }

        Count--;
        var (from, questions) = queues.First!.Value;
        queues.RemoveFirst();
        questions.RemoveFirst();
        if (questions.Count > 0)
        {
            queues.AddLast((from, questions));
        }

        return true;
    }

    /// <summary>Puts back the remainder of a request. It comes before its sender's other requests, but after each other
    /// replica has been served once.</summary>
    public void PutBack(SnapshotQuestion<TOrigin> rest)
    {
        Count++;
        QueueOfSender(rest).AddFirst(rest);
    }

    // A linear search is enough, because there is at most one queue for each other replica of the group.
    private LinkedList<SnapshotQuestion<TOrigin>> QueueOfSender(SnapshotQuestion<TOrigin> question)
    {
        var from = question.From;
        if (queues.FirstOrDefault(turn => turn.From == from).Questions is { } there)
        {
            return there;
        }

        var questions = new LinkedList<SnapshotQuestion<TOrigin>>();
        queues.AddLast((from, questions));
        return questions;
    }
}
