using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Store;

/// <summary>Identifies a session within a shard. Keys are ordered by opening time first, so that the sessions that
/// expire next come first. The stored rows have the same order.</summary>
internal readonly record struct SessionKey(LogTime OpenedAt, SessionId Session) : IComparable<SessionKey>
{
    public int CompareTo(SessionKey other)
    {
        var byTime = OpenedAt.CompareTo(other.OpenedAt);
        return byTime != 0 ? byTime : Session.Value.CompareTo(other.Session.Value);
    }
}
