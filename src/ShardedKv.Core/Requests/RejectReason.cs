using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>The reason why a request was <see cref="Rejected"/>. The numeric values never change.</summary>
public enum RejectReason
{
    /// <summary>
    /// The request is not well formed. For example, a <see cref="Batch"/> is empty or contains an operation that is not
    /// allowed in it.
    /// </summary>
    Malformed = 1,

    /// <summary>A key is empty or longer than <see cref="StoreLimits.KeyBytesMax"/>.</summary>
    KeyBounds = 2,

    /// <summary>A value is, or would become, longer than <see cref="StoreLimits.ValueBytesMax"/>.</summary>
    ValueBounds = 3,

    /// <summary>
    /// The session that the store uses to deduplicate this write is older than
    /// <see cref="StoreLimits.SessionLifetime"/>.
    /// </summary>
    SessionExpired = 4,

    /// <summary>
    /// The write's sequence number in its deduplication session was already acknowledged, so the store no longer has
    /// its reply.
    /// </summary>
    SessionWindow = 5,

    /// <summary>
    /// The start time of the write's deduplication session is too far ahead of the shard's clock, or differs from the
    /// one that the shard has recorded. No attempt with that start time was applied.
    /// </summary>
    SessionInFuture = 6,

    /// <summary>The request is unsupported until all nodes are upgraded and the feature level has risen.</summary>
    FeatureLevel = 7,

    /// <summary>
    /// A restore from a backup found a shard that has been written to, and was not allowed to overwrite it.
    /// </summary>
    ShardWritten = 8,

    /// <summary>
    /// The <see cref="SessionToken"/> of a read or watch comes from another cluster, such as the one whose backup this
    /// cluster was restored from, or names a revision that this cluster has never reached. Start again without the
    /// token.
    /// </summary>
    OtherCluster = 9,

    /// <summary>A different write of the same key has already used this <see cref="KvWrite.Id"/>.</summary>
    RequestIdReused = 10,

    /// <summary>An <see cref="Increment"/> found a value that is not a signed 64-bit integer in decimal text.</summary>
    NotANumber = 11,

    /// <summary>The result of an <see cref="Increment"/> would overflow a signed 64-bit integer.</summary>
    NumberRange = 12,

    /// <summary>
    /// The keys of a <see cref="Batch"/> are in more than one shard. Use a <see cref="Transaction"/>, or give the keys
    /// the same hash tag (<see cref="KeyHashing.Tag"/>).
    /// </summary>
    SeveralShards = 13,

    /// <summary>
    /// The time to live of a key or lock is not positive, or is longer than <see cref="ExpiryBounds.Max"/>.
    /// </summary>
    ExpiryBounds = 14,

    /// <summary>
    /// A <see cref="Batch"/>, <see cref="Transaction"/>, <see cref="GetMany"/> or <see cref="PutMany"/> has too many
    /// operations or bytes. As the reply to one operation within such a request, it means that the request had reached
    /// its limit on returned or rewritten bytes; send that operation separately.
    /// </summary>
    BatchBounds = 15,

    /// <summary>
    /// The token in <see cref="KvRequest.Holding"/> is not that of the lock's holder: the lock has expired or was
    /// released, or this cluster never issued the token.
    /// </summary>
    LockLost = 16,

    /// <summary>The lock's queue already has <see cref="AcquireLock.WaitersMax"/> waiters. Try again later.</summary>
    LockLine = 17,

    /// <summary>
    /// An <see cref="Append"/> or <see cref="PutHash"/> found a large value that is stored in parts, or a write tried
    /// to store an <see cref="ObjectHead"/> as its value. Use <see cref="Objects.KvStoreObjects"/> to copy or replace a
    /// large value.
    /// </summary>
    IsObject = 18,

    /// <summary>
    /// The cluster requires a login, and the HTTP request's credentials are missing, wrong, expired or revoked.
    /// </summary>
    Unauthenticated = 19,

    /// <summary>The roles of the user who sent the HTTP request do not allow it.</summary>
    Forbidden = 20,

    /// <summary>
    /// A request of a <see cref="KvCollection{T}"/> rests on an outdated definition of its indexes. The collection's
    /// methods read the definition again and repeat the request.
    /// </summary>
    CollectionChanged = 21,
}
