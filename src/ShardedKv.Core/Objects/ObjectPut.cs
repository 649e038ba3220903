using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

/// <summary>Options for <see cref="KvStoreObjects.PutObjectAsync"/>.</summary>
public sealed record ObjectPut
{
    /// <summary>
    /// A name that makes the upload resumable. If it is interrupted, you can resume it within a day with the same key,
    /// name and content. Null means that it cannot be resumed.
    /// </summary>
    public string? Upload { get; init; }

    /// <summary>
    /// The idempotency key (<see cref="KvWrite.Id"/>) of the final write of the key. If it is null, each call is a new
    /// write.
    /// </summary>
    public RequestId? Id { get; init; }

    /// <summary>
    /// The position in the whole value at which the stream starts, when you resume an upload. Get it from
    /// <see cref="KvStoreObjects.FindUploadAsync"/>.
    /// </summary>
    public long Offset { get; init; }

    /// <summary>
    /// A condition on the key, which is evaluated after all the content is stored. Null replaces the key
    /// unconditionally.
    /// </summary>
    /// <remarks>
    /// For a large value, <c>IfValue</c> matches either the content or its head.
    /// </remarks>
    public Condition? Condition { get; init; }

    /// <summary>
    /// A fencing token (<see cref="KvRequest.Holding"/>), which is checked after all the content is stored.
    /// </summary>
    public LockToken? Holding { get; init; }

    /// <summary>
    /// The key's time to live, counted from the end of the upload. Null stores the key without expiry.
    /// </summary>
    public TimeSpan? ExpiresAfter { get; init; }

    /// <summary>
    /// The expected SHA-256 hash of the whole value. If the content has a different hash, the upload throws
    /// <see cref="ObjectException"/> and the key is unchanged. Null skips this check.
    /// </summary>
    public ReadOnlyMemory<byte>? Sha256 { get; init; }

    /// <summary>Receives the number of bytes that are stored so far.</summary>
    public IProgress<long>? Progress { get; init; }

    /// <summary>
    /// How long each of the upload's requests is retried: more than zero and at most one day. Null means one minute.
    /// </summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Sends the write of the key itself, in place of the store and of <see cref="Id"/>. HTTP and the command
    /// line use it to send that write exactly as they send the write of a small value.</summary>
    internal Func<KvWrite, Task<KvReply>>? SendWrite { get; init; }
}
