using System.Buffers.Binary;
using ShardedKv.Core.Wire;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Integrity;

/// <summary>The stored form of a section's hash: the format byte 1, a log index (8 bytes) and the hash (8 bytes), both
/// big-endian. The index is that of the newest applied entry for the group's records, and 0 for a shard.</summary>
internal readonly record struct StateHashRow(LogIndex At, ulong Hash)
{
    private const byte Format = 1;
    private const int Bytes = 17;

    public byte[] Encode()
    {
        var row = new byte[Bytes];
        row[0] = Format;
        BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(1), At.Value);
        BinaryPrimitives.WriteUInt64BigEndian(row.AsSpan(9), Hash);
        return row;
    }

    public static StateHashRow Decode(ReadOnlySpan<byte> row) => row.Length == Bytes && row[0] == Format
        ? new StateHashRow(
            new LogIndex(BinaryPrimitives.ReadInt64BigEndian(row[1..])), BinaryPrimitives.ReadUInt64BigEndian(row[9..]))
        : throw new CoreFormatException("a stored state hash is not in format 1");
}
