using System.Security.Cryptography;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Sessions;

/// <summary>Identifies a write so that a shard applies it at most once. A session is identified by its ID and its
/// opening time together.</summary>
/// <param name="OpenedAt">When the session was opened, in the shard's time
/// (<see cref="Engine.Groups.ShardGeneration.TimeAt"/>) as derived from the shard's replies; or
/// <see cref="Unknown"/>.</param>
/// <param name="Sequence">The write's number in the session, from 1. The numbers impose no order on writes in
/// flight.</param>
/// <param name="LowWater">The client has finished with every sequence number at or below this one, and never sends it
/// again. It is below <paramref name="Sequence"/>.</param>
internal sealed record SessionStamp(SessionId Session, LogTime OpenedAt, long Sequence, long LowWater)
{
    /// <summary>The opening time that a region uses while it does not know the shard's time. It lies in every shard's
    /// future, so the shard applies nothing, and its refusal reports its time.</summary>
    internal static readonly LogTime Unknown = new(long.MaxValue);

    /// <summary>The digest of a write that has a request ID; null for other writes. A client that retries does not know
    /// when its first attempt was made, so the shard finds the write by its ID alone, and uses the digest to tell
    /// whether it is the same request.</summary>
    public RequestDigest? Digest { get; init; }

    /// <summary>Set, together with <see cref="Digest"/>, if the session is that of a client that numbers its writes
    /// (<see cref="WriteNumber"/>). It is the session ID that the write would have without a number, so the shard
    /// recognizes a retry in either form.</summary>
    internal SessionId? Name { get; init; }

    /// <summary>Returns the stamp of a write that has a request ID.</summary>
    /// <param name="number">Null if the client does not number its writes, or the cluster's feature level does not
    /// support that yet.</param>
    /// <param name="now">The shard's time, or <see cref="Unknown"/>.</param>
    internal static SessionStamp Of(RequestId id, WriteNumber? number, KvRequest write, LogTime now)
    {
        var (request, digest) = (NameOf(id, write.Key.Span), DigestOf(write));
        return number is null
            ? new(request, now, 1, 0) { Digest = digest }
            : new(new SessionId(number.Client), now, number.Value, number.Done) { Digest = digest, Name = request };
    }

    /// <summary>Returns the name under which a shard stores the reply to a write with an ID. The same ID with another
    /// key is another request, because that key's shard could not know of this one.</summary>
    internal static SessionId NameOf(RequestId id, ReadOnlySpan<byte> key)
    {
        Span<byte> name = new byte[16 + key.Length];
        id.Value.TryWriteBytes(name, bigEndian: true, out _);
        key.CopyTo(name[16..]);
        return new SessionId(Digested(name));
    }

    /// <summary>Returns the write's digest. Two writes with one ID are the same request if their digests are
    /// equal.</summary>
    internal static RequestDigest DigestOf(KvRequest request) => new(request is KvWrite write
        ? write.RetryDigest ?? Digested(RequestCodec.Encode(ByContent(write)))
        : Digested(RequestCodec.Encode(request)));

    /// <summary>Derives the ID of a transaction from its request ID and its first key.</summary>
    internal static Guid TransactionId(RequestId id, Core.Keys.Key first) =>
        Digested([.. id.Value.ToByteArray(bigEndian: true), .. first.Span]);

    /// <summary>Derives the request ID of one step of such a transaction.</summary>
    internal static RequestId StepId(Guid transaction, int step) =>
        new(Digested([.. transaction.ToByteArray(bigEndian: true), (byte)step]));

    /// <summary>A large value that is sent again may be stored under another object id. It is the same request if its
    /// length and SHA-256 are the same. And a transaction is the same whatever it wants to be told.</summary>
    private static KvWrite ByContent(KvWrite write) =>
        write is Transaction { OutcomeOnly: true } transaction ? transaction with { OutcomeOnly = false }
        : write.Type.Has(RequestTraits.SetsValue) && ObjectHead.Of(write.Operands.Value) is { } head
            ? write.WithValue(WithoutId(head))
            : write;

    private static byte[] WithoutId(ObjectHead head) => (head with { Id = Guid.Empty }).Encode();

    private static Guid Digested(ReadOnlySpan<byte> bytes) =>
        new(SHA256.HashData(bytes).AsSpan(0, 16), bigEndian: true);
}

/// <summary>Holds the first 16 bytes of the SHA-256 of an encoded request. Requests with equal digests count as the
/// same request.</summary>
internal readonly record struct RequestDigest(Guid Value)
{
    public override string ToString() => Value.ToString("n");
}
