using ShardedKv.Actors.Memory;

namespace ShardedKv.Node.Admission;

/// <summary>Looks at the requests that have had to wait for their clients, and applies <see cref="SlowClientRules"/>.
/// </summary>
internal sealed class SlowClients : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly ClientMemory _memory;
    private readonly Lock _lock = new();
    private readonly HashSet<RequestMemory> _requests = [];
    private readonly Timer _timer;
    private long _shortagesSeen;
    private volatile bool _hasRefused;
    private bool _isLooking;
    private bool _isDisposed;

    public SlowClients(ClientMemory memory)
    {
        _memory = memory;
        using (ExecutionContext.SuppressFlow())
        {
            _timer = new Timer(_ => Look());
        }
    }

    /// <summary>Another client was answered busy.</summary>
    public void NoteRefusal() => _hasRefused = true;

    public void Add(RequestMemory request)
    {
        lock (_lock)
        {
            _requests.Add(request);
            if (!_isLooking)
            {
                (_shortagesSeen, _hasRefused) = (_memory.Shortages, false);
                LookLater();
            }
        }
    }

    public void Remove(RequestMemory request)
    {
        lock (_lock)
        {
            _requests.Remove(request);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _timer.Dispose();
        }
    }

    /// <summary>An idle node runs no timer.</summary>
    private void LookLater() =>
        _isLooking = _requests.Count > 0 && !_isDisposed && _timer.Change(Interval, Timeout.InfiniteTimeSpan);

    private void Look()
    {
        var (now, shortages) = (Environment.TickCount64, _memory.Shortages);
        List<WaitingRequest<RequestMemory>> waiting;
        bool isShort;
        lock (_lock)
        {
            waiting = [.. _requests.Select(request => new WaitingRequest<RequestMemory>(
                request, request.Bytes, request.Pace.LagAt(now), request.Pace.SilentFor(now)))];
            isShort = _hasRefused || _memory.HasWaiters || shortages != _shortagesSeen;
            (_shortagesSeen, _hasRefused) = (shortages, false);
            LookLater();
        }

        foreach (var request in SlowClientRules.ToDisconnect(waiting, isShort, _memory.BytesMax / 4))
        {
            request.DisconnectIfSlow(now);
        }
    }
}
