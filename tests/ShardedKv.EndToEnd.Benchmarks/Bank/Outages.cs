using System.Diagnostics;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>Which nodes are away, and when so many were that some group had no majority of its three replicas.</summary>
internal sealed class Outages
{
    private const int MissingMin = 2;

    private readonly Lock _lock = new();
    private readonly HashSet<int> _away = [];
    private readonly List<(long From, long To)> _times = [];
    private long _since;

    public void Leave(int node)
    {
        lock (_lock)
        {
            if (_away.Add(node) && _away.Count == MissingMin)
            {
                _since = Stopwatch.GetTimestamp();
            }
        }
    }

    public void Return(int node)
    {
        lock (_lock)
        {
            if (_away.Remove(node) && _away.Count == MissingMin - 1)
            {
                _times.Add((_since, Stopwatch.GetTimestamp()));
            }
        }
    }

    /// <summary>For how long since then a majority was missing.</summary>
    public TimeSpan Since(long from)
    {
        lock (_lock)
        {
            var now = Stopwatch.GetTimestamp();
            var times = _away.Count >= MissingMin ? _times.Append((From: _since, To: now)) : _times;
            return times.Where(time => time.To > from).Aggregate(TimeSpan.Zero, (sum, time) => sum + Stopwatch.GetElapsedTime(Math.Max(time.From, from), time.To));
        }
    }
}
