namespace ShardedKv.Actors.Threads;

internal static class TaskWaits
{
    /// <summary>Waits for a task, but no longer than the given time. Its failure is not thrown.</summary>
    /// <returns>Whether the task has ended.</returns>
    public static async Task<bool> EndsWithinAsync(this Task task, TimeSpan time)
    {
        await task.WaitAsync(time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }
}
