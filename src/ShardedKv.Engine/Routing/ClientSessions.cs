using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Routing;

/// <summary>Caches, for each client that numbers its writes and each shard, when the client's session was opened in
/// that shard's time. A client that has written through another node already has a session; the shard then reports its
/// opening time, which is cached here too.</summary>
internal sealed class ClientSessions
{
    /// <summary>The cache is cleared when it reaches this size. Each lost entry costs one refused write, whose reply
    /// has the opening time.</summary>
    private const int SessionsMax = 65_536;

    private readonly Dictionary<(Guid Client, ShardId Shard), LogTime> _opened = [];

    public LogTime? OpenedAtOf(Guid client, ShardId shard) =>
        _opened.TryGetValue((client, shard), out var opened) ? opened : null;

    public void Learn(Guid client, ShardId shard, LogTime opened)
    {
        if (_opened.Count >= SessionsMax)
        {
            _opened.Clear();
        }

        _opened[(client, shard)] = opened;
    }

    public void Forget(Guid client, ShardId shard) => _opened.Remove((client, shard));
}
