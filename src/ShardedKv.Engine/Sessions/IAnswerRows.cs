using ShardedKv.Core.Sessions;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Sessions;

/// <summary>A shard's answers on disk, as the entry that is being applied sees them.</summary>
internal interface IAnswerRows
{
    /// <returns>The newest answer of this name, even if it has expired. Null if there is none.</returns>
    (SessionKey Key, SessionReplies Answer)? Find(SessionId name);

    /// <summary>The answers that were there before the entry, the oldest first.</summary>
    /// <param name="first">Null begins with the oldest.</param>
    IEnumerable<SessionKey> From(SessionKey? first);

    /// <param name="row">As <see cref="SessionReplies.Encode"/>.</param>
    void Put(SessionKey key, byte[] row);

    void Delete(SessionKey key);
}
