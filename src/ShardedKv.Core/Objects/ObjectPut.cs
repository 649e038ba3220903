using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

/// <summary>What goes with an object that is written.</summary>
public sealed record ObjectPut
{
    /// <summary>Names the upload, so that one that broke off can go on: for a day, under the same name, with the same bytes. Null: it cannot.</summary>
    public string? Upload { get; init; }

    /// <summary>As <see cref="KvWrite.Id"/>, of the write that gives the key its new value. Null: each call is a write of its own.</summary>
    public RequestId? Id { get; init; }

    /// <summary>Where the content begins: what comes before it is there from the same upload (<see cref="KvStoreObjects.FindUploadAsync"/>).</summary>
    public long Offset { get; init; }

    /// <summary>What the key must be at the end, for the object to take its place; null: whatever it is.</summary>
    public Condition? Condition { get; init; }

    /// <summary>As in <see cref="KvRequest.Holding"/>: judged at the end, when the object takes the key's place.</summary>
    public LockToken? Holding { get; init; }

    /// <summary>As in <see cref="Put.ExpiresAfter"/>.</summary>
    public TimeSpan? ExpiresAfter { get; init; }

    /// <summary>Of the whole, if it is known. The upload fails when it is another.</summary>
    public ReadOnlyMemory<byte>? Sha256 { get; init; }

    /// <summary>Hears how many bytes are stored.</summary>
    public IProgress<long>? Progress { get; init; }

    /// <summary>How long each of the upload's requests is tried: more than 0, at most a day. Null: a minute.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>Sends the write of the key itself, in place of the store and of <see cref="Id"/>. HTTP and the command
    /// line use it to send that write exactly as they send the write of a small value.</summary>
    internal Func<KvWrite, Task<KvReply>>? SendWrite { get; init; }
}
