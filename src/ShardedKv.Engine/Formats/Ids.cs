using Google.Protobuf;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Formats;

/// <summary>Converts between GUIDs and the 16 big-endian bytes that represent them in generated protobuf
/// messages.</summary>
internal static class Ids
{
    public static Guid Read(ByteString bytes) => WireReader.IdOf(bytes.Span);

    public static ByteString Write(Guid id) => UnsafeByteOperations.UnsafeWrap(id.ToByteArray(bigEndian: true));
}
