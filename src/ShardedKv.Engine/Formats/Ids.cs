using Google.Protobuf;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Formats;

/// <summary>Ids in generated messages.</summary>
internal static class Ids
{
    public static Guid Read(ByteString bytes) => WireReader.IdOf(bytes.Span);

    public static ByteString Write(Guid id) => UnsafeByteOperations.UnsafeWrap(id.ToByteArray(bigEndian: true));
}
