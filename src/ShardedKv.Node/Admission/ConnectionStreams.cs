namespace ShardedKv.Node.Admission;

/// <summary>The requests that are under way on one HTTP/2 connection. Any thread may call.</summary>
internal sealed class ConnectionStreams
{
    /// <summary>The least that RFC 9113 recommends. A client queues further requests, or connects again.</summary>
    public const int StreamsMax = 100;

    /// <summary>How much of its body a request may send before the node reads it.</summary>
    public const int StreamWindowBytes = 64 * 1024;

    /// <summary>The same for all requests of a connection together.</summary>
    public const int ConnectionWindowBytes = 16 * StreamWindowBytes;

    private readonly Lock _lock = new();
    private readonly List<ClientPace> _requests = [];

    /// <returns>Whether it is the only request.</returns>
    public bool Add(ClientPace request)
    {
        lock (_lock)
        {
            _requests.Add(request);
            return _requests.Count == 1;
        }
    }

    public void Remove(ClientPace request)
    {
        lock (_lock)
        {
            _requests.Remove(request);
        }
    }

    /// <summary>The connection is judged by this request: it is slow only if all of its requests are.</summary>
    /// <returns>Null if there is no request.</returns>
    public ClientPace? Fastest(long now)
    {
        lock (_lock)
        {
            return _requests.MinBy(request => request.IsWaiting ? request.LagAt(now) : -1);
        }
    }
}
