using System.Collections.Concurrent;

namespace ShardedKv.Node.Security.Authorization;

/// <summary>Ends watches, lock waits and exports within a second after their callers lose the right to them.</summary>
/// <remarks>The limit on connections bounds their number.</remarks>
internal sealed class OpenRequests : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<Entry, bool> _entries = new();
    private readonly ITimer _timer;

    public OpenRequests() => _timer = TimeProvider.System.CreateTimer(_ => CheckAll(), null, Interval, Interval);

    /// <param name="end">Is called at most once, and never after the result is disposed of.</param>
    public IDisposable Add(Func<bool> isAllowed, Action end)
    {
        var entry = new Entry(this, isAllowed, end);
        _entries[entry] = true;
        return entry;
    }

    public void Dispose() => _timer.Dispose();

    private void CheckAll()
    {
        foreach (var (entry, _) in _entries)
        {
            entry.Check();
        }
    }

    private sealed class Entry(OpenRequests all, Func<bool> isAllowed, Action end) : IDisposable
    {
        private readonly Lock _lock = new();
        private bool _isOver;

        public void Check()
        {
            lock (_lock)
            {
                if (!_isOver && !isAllowed())
                {
                    _isOver = true;
                    end();
                }
            }
        }

        public void Dispose()
        {
            all._entries.TryRemove(this, out _);
            lock (_lock)
            {
                _isOver = true;
            }
        }
    }
}
