using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Security.Authorization;

/// <summary>Asks the store who owns a large value or a fencing token, and remembers the answers. Any thread.</summary>
internal sealed class Owners(IKvStore store)
{
    private const int CacheBytesMax = 1 << 20;

    /// <summary>Less than the cleaner's shortest wait before it deletes a record, whose id another key can then take.
    /// </summary>
    private static readonly TimeSpan RecordAgeMax = TimeSpan.FromSeconds(2);

    private readonly BoundedCache<Guid, KnownRecord> _records = new(CacheBytesMax);
    private readonly BoundedCache<LockToken, UserScope> _tokens = new(CacheBytesMax);

    /// <returns>The key that the large value belongs to, if any, or the reply with which the store has failed.
    /// </returns>
    public async ValueTask<(Key? Owner, KvReply? Failure)> OfObjectAsync(
        Guid id, TimeSpan? deadline, CancellationToken cancellation)
    {
        if (_records.Find(id) is { } known && TimeProvider.System.GetElapsedTime(known.ReadAt) < RecordAgeMax)
        {
            return (known.Owner, null);
        }

        var readAt = TimeProvider.System.GetTimestamp();
        var reply = await store.AskAsync(new Get(ObjectKeys.Record(id)), deadline, cancellation).ConfigureAwait(false);
        if (reply is not Found found || ObjectRecord.Decode(found.Value.ToArray()) is not { } record)
        {
            return (null, reply is Found or NotFound ? null : reply);
        }

        if (!record.IsGivenUp)
        {
            _records.Set(id, new KnownRecord(record.Owner, readAt), found.Value.Length);
        }

        return (record.Owner, null);
    }

    public bool IsKnownToOwn(UserScope user, LockToken token) => _tokens.Find(token) == user;

    /// <returns><see cref="LockHeld"/> if the user holds the lock now, and otherwise what a <see cref="GetLock"/> gets.
    /// </returns>
    public async Task<KvReply> AskLockAsync(
        UserScope user, Key name, TimeSpan? deadline, CancellationToken cancellation)
    {
        var question = new GetLock(name) { Owner = user.Owner };
        var reply = await store.AskAsync(question, deadline, cancellation).ConfigureAwait(false);
        Note(user, reply);
        return reply;
    }

    /// <summary>A token is issued once, so its owner never changes.</summary>
    public void Note(UserScope user, KvReply reply)
    {
        if (reply is LockHeld { Token: var token } && !IsKnownToOwn(user, token))
        {
            // The name may be a slice of a large message.
            _tokens.Set(token with { Lock = Key.Of(token.Lock.Span.ToArray()) }, user, token.Lock.Span.Length);
        }
    }

    private sealed record KnownRecord(Key Owner, long ReadAt);
}
