namespace ShardedKv.Actors.Typed;

/// <summary>Starts each write of a key when the one before it has succeeded. Other keys do not wait.</summary>
internal sealed class KeyOrder
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Task> _last = [];

    /// <remarks>If a write fails, those that wait for it fail too, because it may still be applied after
    /// them.</remarks>
    public async Task<T> RunAsync<T>(string key, Func<Task<T>> write)
    {
        Task<T> mine;
        lock (_lock)
        {
            _last[key] = mine = AfterAsync(_last.GetValueOrDefault(key, Task.CompletedTask), write);
        }

        // A failed write stays, so that a later one cannot start before the stream has seen the failure.
        var result = await mine.ConfigureAwait(false);
        lock (_lock)
        {
            if (_last.GetValueOrDefault(key) == mine)
            {
                _last.Remove(key);
            }
        }

        return result;
    }

    private static async Task<T> AfterAsync<T>(Task earlier, Func<Task<T>> write)
    {
        await earlier.ConfigureAwait(false);
        return await write().ConfigureAwait(false);
    }
}
