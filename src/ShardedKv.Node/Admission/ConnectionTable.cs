namespace ShardedKv.Node.Admission;

/// <summary>Decides which connections a stand-alone node keeps. Safe for any thread; times are milliseconds.</summary>
/// <remarks>
/// Nobody can tell a health check from a client before its request is read, so some spare connections are accepted
/// beyond the limit. One that sends a request takes the place of an idle or slow connection. If there is none, it is
/// answered once and closed.
/// </remarks>
/// <param name="limit">The most that <see cref="Limit"/> can be.</param>
internal sealed class ConnectionTable(int limit)
{
    public const int SpareMax = 64;

    /// <summary>A connection that has been idle or slow for this long gives its place to one with a request.</summary>
    public const long WastedMillisecondsMax = 1_000;

    /// <summary>The same for a spare connection, when all of those are taken.</summary>
    public const long SpareWastedMillisecondsMax = 50;

    private const long UnreadMillisecondsMax = 5_000;

    private readonly int _limitMax = limit;
    private readonly Lock _lock = new();
    private readonly HashSet<ITrackedConnection> _regular = [];
    private readonly HashSet<ITrackedConnection> _spare = [];

    /// <summary>No regular connection has wasted enough time before then, so looking for one is not worth it.</summary>
    private long _nextVictimAt;

    public int Limit { get; private set; } = limit;

    public int Count => _regular.Count + _spare.Count;

    /// <summary>Whether another connection can be accepted.</summary>
    public bool HasSpace => _regular.Count < Limit || _spare.Count < SpareMax;

    /// <param name="allowed">What the file descriptors allow now.</param>
    /// <returns>Idle or slow connections beyond the new limit, to be closed.</returns>
    public List<ITrackedConnection> LimitTo(int allowed, long now)
    {
        lock (_lock)
        {
            Limit = Math.Min(_limitMax, allowed);
            return _regular.Count <= Limit
                ? []
                : [.. _regular.Where(connection => IsWasted(connection, WastedMillisecondsMax, now))
                    .Take(_regular.Count - Limit)];
        }
    }

    public void Add(ITrackedConnection connection)
    {
        lock (_lock)
        {
            connection.IsSpare = _regular.Count >= Limit;
            (connection.IsSpare ? _spare : _regular).Add(connection);
        }
    }

    public void Remove(ITrackedConnection connection)
    {
        lock (_lock)
        {
            (connection.IsSpare ? _spare : _regular).Remove(connection);
        }
    }

    /// <summary>A request has come on a spare connection.</summary>
    /// <param name="victim">The connection whose place it has taken, to be closed.</param>
    /// <returns>False: only a health check may be served on it.</returns>
    public bool TryServe(ITrackedConnection connection, long now, out ITrackedConnection? victim)
    {
        lock (_lock)
        {
            if (!connection.IsSpare)
            {
                // Another request of the same HTTP/2 connection has just found it a place.
                victim = null;
                return true;
            }

            victim = _regular.Count < Limit ? null : FindVictim(now);
            if (victim is not null)
            {
                Move(victim, _regular, _spare);
            }
            else if (_regular.Count >= Limit)
            {
                // Half of the spare connections stay free for health checks.
                return _spare.Count(spare => spare.IsWorking) <= SpareMax / 2;
            }

            Move(connection, _spare, _regular);
            return true;
        }
    }

    /// <returns>The spare connections to close, so that another can be accepted.</returns>
    public List<ITrackedConnection> WastedSpares(long now)
    {
        lock (_lock)
        {
            return [.. _spare.Where(connection => IsWasted(connection, SpareWastedMillisecondsMax, now))];
        }
    }

    /// <summary>A client that never stops sending something other than a request gets no more time for that.</summary>
    private static bool IsWasted(ITrackedConnection connection, long millisecondsMax, long now) =>
        connection.WastedFor(now) is var wasted && wasted >= millisecondsMax
        && (wasted >= UnreadMillisecondsMax || !connection.HasUnreadRequest);

    private static void Move(ITrackedConnection connection, HashSet<ITrackedConnection> from, HashSet<ITrackedConnection> to)
    {
        from.Remove(connection);
        to.Add(connection);
        connection.IsSpare = !connection.IsSpare;
    }

    private ITrackedConnection? FindVictim(long now)
    {
        if (now < _nextVictimAt || _regular.MaxBy(connection => connection.WastedFor(now)) is not { } worst)
        {
            return null;
        }

        // A slow client's lag is only known while the node waits for it, so the pause is kept short.
        var missing = WastedMillisecondsMax - worst.WastedFor(now);
        _nextVictimAt = now + Math.Min(missing, SpareWastedMillisecondsMax);
        return IsWasted(worst, WastedMillisecondsMax, now) ? worst : null;
    }
}

/// <summary>A connection as <see cref="ConnectionTable"/> sees it.</summary>
internal interface ITrackedConnection
{
    /// <summary>Set by the table alone.</summary>
    bool IsSpare { get; set; }

    /// <summary>It has a request, and the node is not waiting for the client.</summary>
    bool IsWorking { get; }

    /// <summary>It looks idle only because the node has not got to it yet. Asking takes a system call.</summary>
    bool HasUnreadRequest { get; }

    /// <summary>How long it has been without a request, or how far its client lags in one.</summary>
    long WastedFor(long now);

    void Close();
}
