namespace ShardedKv.Persistence.Access;

/// <summary>Runs the work for one key in the order of the calls, and the work for different keys at the same time.
/// </summary>
internal sealed class KeyedQueue<TKey>
    where TKey : notnull
{
    private readonly Dictionary<TKey, Task> _last = [];

    /// <summary>Completes when the work that is now queued for the key has ended, whether or not it failed.</summary>
    public Task WhenDone(TKey key)
    {
        lock (_last)
        {
            return _last.GetValueOrDefault(key) ?? Task.CompletedTask;
        }
    }

    /// <summary>The work never runs on the caller's thread, so that a slow serializer does not hold up the plugin's
    /// actor.</summary>
    public async Task RunAsync(TKey key, Func<Task> work)
    {
        var done = new TaskCompletionSource();
        Task before;
        lock (_last)
        {
            before = WhenDone(key);
            _last[key] = done.Task;
        }

        try
        {
            await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await work().ConfigureAwait(false);
        }
        finally
        {
            lock (_last)
            {
                if (_last[key] == done.Task)
                {
                    _last.Remove(key);
                }
            }

            done.SetResult();
        }
    }
}
