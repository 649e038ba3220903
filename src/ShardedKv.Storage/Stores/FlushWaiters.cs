using ShardedKv.Raft;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Stores;

/// <summary>Who waits until a position is durable. Its owner's lock is held with every call.</summary>
internal sealed class FlushWaiters
{
    private readonly List<(LogPosition Position, TaskCompletionSource Done)> waiting = [];

    public bool Any => waiting.Count > 0;

    /// <returns>Completes when the position is durable.</returns>
    public Task Add(LogPosition position)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        waiting.Add((position, done));
        return done.Task;
    }

    public void CompleteUpTo(LogPosition durable)
    {
        for (var i = waiting.Count - 1; i >= 0; i--)
        {
            if (waiting[i].Position <= durable)
            {
                waiting[i].Done.SetResult();
                waiting.RemoveAt(i);
            }
        }
    }

    /// <summary>Fails all of them.</summary>
    public void Fail(StoreException reason)
    {
        foreach (var (_, done) in waiting)
        {
            done.SetException(reason);
        }

        waiting.Clear();
    }
}
