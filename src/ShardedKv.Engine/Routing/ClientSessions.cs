using ShardedKv.Core.Keys;
using ShardedKv.Core.Sessions;

namespace ShardedKv.Engine.Routing;

/// <summary>When the sessions of clients that number their writes were opened, each shard by its own time. A client that comes from another node has them already: what the
/// shard says then is kept here, too.</summary>
internal sealed class ClientSessions
{
    /// <summary>With so many all are forgotten; each is told again by one refusal.</summary>
    private const int SessionsMax = 65_536;

    private readonly Dictionary<(Guid Client, ShardId Shard), LogTime> _opened = [];

    public LogTime? Of(Guid client, ShardId shard) => _opened.TryGetValue((client, shard), out var opened) ? opened : null;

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
