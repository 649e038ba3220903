using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ShardedKv.Persistence.Access;

/// <summary>Gives the callers with one key their turns in the order of their calls. Different keys have theirs at the
/// same time. The class is thread-safe.</summary>
internal sealed class KeyedQueue<TKey>
    where TKey : notnull
{
    private readonly Lock _lock = new();
    private readonly Dictionary<TKey, Turn> _last = [];

    /// <summary>Completes when the turns that are now queued for the key have ended.</summary>
    public Task WhenDone(TKey key)
    {
        lock (_lock)
        {
            return _last.GetValueOrDefault(key)?.Ended ?? Task.CompletedTask;
        }
    }

    /// <returns>A turn that the caller awaits, and disposes of after that.</returns>
    public Turn Enter(TKey key)
    {
        lock (_lock)
        {
            ref var last = ref CollectionsMarshal.GetValueRefOrAddDefault(_last, key, out _);
            return last = new Turn(this, key, last?.Ended ?? Task.CompletedTask);
        }
    }

    internal sealed class Turn(KeyedQueue<TKey> queue, TKey key, Task before) : IDisposable
    {
        private TaskCompletionSource? _ended;

        /// <summary>Goes on at once if the turn has come.</summary>
        public ConfiguredTaskAwaitable Begun => before.ConfigureAwait(false);

        /// <summary>Never goes on on the caller's thread, so that a slow serializer does not hold up a plugin's actor.
        /// </summary>
        public ConfiguredTaskAwaitable BegunElsewhere => before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

        /// <summary>Only the queue reads it, under its lock. Most turns have nobody behind them.</summary>
        public Task Ended => (_ended ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

        public void Dispose()
        {
            lock (queue._lock)
            {
                if (queue._last.Remove(key, out var last) && last != this)
                {
                    queue._last.Add(key, last);
                }
            }

            _ended?.SetResult();
        }
    }
}
