using System.Buffers.Binary;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Groups;

/// <summary>Stores the replies to writes with request IDs that a shard does not cache in memory, so that only the disk
/// limits their number.</summary>
/// <remarks>A reply is stored as a session row, sorted by the time at which it was given, so it expires and moves with
/// the sessions. An index row maps each request ID to the time of its newest reply. The index is derived from the
/// replies, so a hand-off leaves it out and the target group rebuilds it.</remarks>
internal sealed class AnswerRows(byte[] sessionPrefix, ApplyScope scope) : IAnswerRows
{
    public (SessionKey Key, SessionReplies Answer)? Find(SessionId name)
    {
        if (TimeOf(name) is not { } time)
        {
            return null;
        }

        var key = new SessionKey(time, name);
        var isThere = scope.TryGet(StoreKeys.Answer(sessionPrefix, key), out var row);
        Raft.Invariant.Holds(isThere, "an index row of answers has its answer");
        return (key, SessionReplies.Decode(row));
    }

    public IEnumerable<SessionKey> From(SessionKey? first) => scope.Before
        .Scan(
            first is { } key ? StoreKeys.Answer(sessionPrefix, key) : StoreKeys.AnswerPrefix(sessionPrefix),
            StoreKeys.EndOf(sessionPrefix))
        .Select(row => StoreKeys.SessionOf(row.Key.Span));

    public void Put(SessionKey key, byte[] row)
    {
        scope.Batch.Put(StoreKeys.Answer(sessionPrefix, key), row);
        if (!(TimeOf(key.Session) > key.OpenedAt))
        {
            var time = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64BigEndian(time, key.OpenedAt.UnixMilliseconds);
            scope.Batch.Put(StoreKeys.AnswerIndex(sessionPrefix, key.Session), time);
        }
    }

    public void Delete(SessionKey key)
    {
        scope.Batch.Delete(StoreKeys.Answer(sessionPrefix, key));
        if (TimeOf(key.Session) == key.OpenedAt)
        {
            scope.Batch.Delete(StoreKeys.AnswerIndex(sessionPrefix, key.Session));
        }
    }

    private LogTime? TimeOf(SessionId name) => scope.TryGet(StoreKeys.AnswerIndex(sessionPrefix, name), out var time)
        ? new LogTime(BinaryPrimitives.ReadInt64BigEndian(time.Span))
        : null;
}
