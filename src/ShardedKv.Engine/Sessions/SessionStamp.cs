using System.Security.Cryptography;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Sessions;

/// <summary>Makes a write at most once. A session is known by its id and opening time together.</summary>
/// <param name="OpenedAt">In the shard's time (<see cref="Engine.Groups.ShardGeneration.TimeAt"/>), as the shard itself told the opener; or <see cref="Unknown"/>.</param>
/// <param name="Sequence">From 1; one number for one request, whatever shard it goes to. No order among those in flight.</param>
/// <param name="LowWater">Every sequence at or below it is finished at the client and is never sent again; below Sequence.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SessionStamp(SessionId Session, LogTime OpenedAt, long Sequence, long LowWater)
{
    /// <summary>A region that does not know the shard's time yet opens a session at its end. That lies in the future of every shard, so nothing is done, and
    /// the refusal tells the time.</summary>
    internal static readonly LogTime Unknown = new(long.MaxValue);

    /// <summary>Set: the session is that of one request whose sender gave it an id. A sender that asks again does not know when the first time was, so a
    /// shard finds the session by its id alone, and tells by this whether it is the same request.</summary>
    public RequestDigest? Digest { get; init; }

    /// <summary>Set, with <see cref="Digest"/>: the session is that of a client that numbers its writes (<see cref="WriteNumber"/>), and this names the request in it as a
    /// session of its own would be named. So it is found by either.</summary>
    internal SessionId? Name { get; init; }

    /// <summary>The stamp of a write that has an id.</summary>
    /// <param name="number">Null: the client does not number its writes, or the cluster does not know of it yet.</param>
    /// <param name="now">The shard's time, or <see cref="Unknown"/>.</param>
    internal static SessionStamp Of(RequestId id, WriteNumber? number, KvWrite write, LogTime now)
    {
        var (request, digest) = (NameOf(id, write.Key.Span), DigestOf(write));
        return number is null
            ? new(request, now, 1, 0) { Digest = digest }
            : new(new SessionId(number.Client), now, number.Value, number.Done) { Digest = digest, Name = request };
    }

    /// <summary>The name by which a shard finds the answer to a write with an id. The same id with another key is
    /// another request, because that key's shard could not know of this one.</summary>
    internal static SessionId NameOf(RequestId id, ReadOnlySpan<byte> key)
    {
        Span<byte> name = new byte[16 + key.Length];
        id.Value.TryWriteBytes(name, bigEndian: true, out _);
        key.CopyTo(name[16..]);
        return new SessionId(Digested(name));
    }

    /// <summary>Two writes under one id are the same request if this is equal.</summary>
    internal static RequestDigest DigestOf(KvWrite write) =>
        new(write.RetryDigest ?? Digested(RequestCodec.Encode(ByContent(write))));

    /// <summary>What names a transaction that was given an id.</summary>
    internal static Guid TransactionId(RequestId id, Keys.Key first) => Digested([.. id.Value.ToByteArray(bigEndian: true), .. first.Span]);

    /// <summary>The id of one step of such a transaction.</summary>
    internal static RequestId StepId(Guid transaction, int step) => new(Digested([.. transaction.ToByteArray(bigEndian: true), (byte)step]));

    /// <summary>A large value that is sent again may be stored under another object id. It is the same request if its
    /// length and SHA-256 are the same.</summary>
    private static KvWrite ByContent(KvWrite write) =>
        write.Type.Has(RequestTraits.SetsValue) && ObjectHead.Of(write.Operands.Value) is { } head
            ? write.WithValue(WithoutId(head))
            : write;

    private static byte[] WithoutId(ObjectHead head) => (head with { Id = Guid.Empty }).Encode();

    private static Guid Digested(ReadOnlySpan<byte> bytes) => new(SHA256.HashData(bytes).AsSpan(0, 16), bigEndian: true);
}

/// <summary>16 bytes of the SHA-256 of a request as it is encoded: two that are equal are the same request.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct RequestDigest(Guid Value)
{
    public override string ToString() => Value.ToString("n");
}
