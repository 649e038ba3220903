using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Failover;

/// <summary>Identifies one process as a member of Akka.Cluster. A restart at the same address gets a new ID.</summary>
/// <remarks>
/// The last four bytes are zero. A member's writes carry its id with a <i>generation</i> in those bytes, which rises
/// each time that its lease runs out. So one generation can be revoked, or all of them.
/// </remarks>
internal readonly record struct MemberId(Guid Value)
{
    private const int GenerationAt = 12;

    /// <param name="uid">The random number that Akka.Remote gives each actor system.</param>
    public static MemberId Of(string address, long uid) =>
        OfWriter(new Guid(SHA256.HashData(Encoding.UTF8.GetBytes($"{address}#{uid}")).AsSpan(0, 16), bigEndian: true));

    public static MemberId OfWriter(Guid writer) => new(With(writer, generation: 0));

    public static MemberId Read(ByteString bytes) => new(Ids.Read(bytes));

    public ByteString Write() => Ids.Write(Value);

    /// <summary>Returns the writer ID for one generation of this member.</summary>
    /// <param name="generation">The generation, starting at 1.</param>
    public Guid Writer(int generation) => With(Value, generation);

    private static Guid With(Guid id, int generation)
    {
        Span<byte> bytes = stackalloc byte[16];
        id.TryWriteBytes(bytes, bigEndian: true, out _);
        BinaryPrimitives.WriteInt32BigEndian(bytes[GenerationAt..], generation);
        return new Guid(bytes, bigEndian: true);
    }
}
