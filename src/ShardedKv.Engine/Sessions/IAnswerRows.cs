using ShardedKv.Core.Requests;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Sessions;

/// <summary>Gives access to the replies that a shard keeps only on disk, for writes with request IDs. It shows them as
/// the log entry that is being applied sees them.</summary>
internal interface IAnswerRows
{
    /// <returns>The newest reply stored under this name, even if it has expired; null if there is none.</returns>
    (SessionKey Key, SessionReplies Answer)? Find(SessionId name);

    /// <summary>Lists the replies that were stored before the current entry, oldest first.</summary>
    /// <param name="first">The key at which to begin; null begins with the oldest.</param>
    IEnumerable<SessionKey> From(SessionKey? first);

    /// <param name="row">The result of <see cref="SessionReplies.Encode"/>.</param>
    void Put(SessionKey key, byte[] row);

    void Delete(SessionKey key);
}
