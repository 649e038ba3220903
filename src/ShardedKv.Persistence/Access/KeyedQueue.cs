using System.Runtime.InteropServices;

namespace ShardedKv.Persistence.Access;

/// <summary>Runs the work for one key in the order of the calls, and the work for different keys at the same time.
/// </summary>
/// <param name="startsInline">Whether work may begin on the caller's thread. Otherwise it never does, so that a slow
/// serializer does not hold up the plugin's actor.</param>
internal sealed class KeyedQueue<TKey>(bool startsInline = false)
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

    public async Task RunAsync(TKey key, Func<Task> work)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task before;
        lock (_last)
        {
            ref var last = ref CollectionsMarshal.GetValueRefOrAddDefault(_last, key, out _);
            (before, last) = (last ?? Task.CompletedTask, done.Task);
        }

        try
        {
            await before.ConfigureAwait(startsInline ? default : ConfigureAwaitOptions.ForceYielding);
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
