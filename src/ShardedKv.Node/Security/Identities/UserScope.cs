using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Security.Identities;

/// <summary>Gives each user separate idempotency keys, write numbers and lock holders.</summary>
/// <remarks>The results are stored in shards, and all nodes must compute the same ones. Do not change them.</remarks>
internal sealed record UserScope(UInt128 Value)
{
    private const int IdBytes = 16;

    /// <summary>The <see cref="LockHolder.Owner"/> of all the user's holders.</summary>
    public long Owner => (long)(ulong)(Value >> 64);

    public static UserScope Of(string identity) =>
        new(BinaryPrimitives.ReadUInt128BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(identity))));

    public RequestId Apply(RequestId id) => new(Mix(id.Value));

    public KvRequest Apply(KvRequest request)
    {
        if (request.Identity is var (id, number))
        {
            request = request.WithIdentity(
                Apply(id), number is null ? null : number with { Client = Mix(number.Client) });
        }

        return request.Type.Has(OperandKinds.Holder) ? request.WithHolder(Apply(request.Operands.Holder)) : request;
    }

    private LockHolder Apply(LockHolder holder)
    {
        var bytes = Mix(holder.Value).ToByteArray(bigEndian: true);
        BinaryPrimitives.WriteInt64BigEndian(bytes, Owner);
        return new LockHolder(new Guid(bytes, bigEndian: true));
    }

    private Guid Mix(Guid id)
    {
        Span<byte> both = stackalloc byte[2 * IdBytes];
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        BinaryPrimitives.WriteUInt128BigEndian(both, Value);
        id.TryWriteBytes(both[IdBytes..], bigEndian: true, out _);
        SHA256.HashData(both, hash);
        return new Guid(hash[..IdBytes], bigEndian: true);
    }
}
