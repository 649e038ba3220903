using System.Buffers.Binary;
using System.Text;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.RocksDb;

namespace ShardedKv.Storage.Snapshots;

/// <summary>The chunks of a checkpoint are one stream of files, each with this header in front: the file's length (8
/// bytes) and CRC-32C (4), both little-endian, and its name, padded with zeros.</summary>
internal static class CheckpointFileHeader
{
    public const int Bytes = 64;

    private const int NameAt = 12;

    public static byte[] Of(DataFile file)
    {
        var header = new byte[Bytes];
        BinaryPrimitives.WriteInt64LittleEndian(header, file.Bytes);
        BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(8), file.Checksum);
        Encoding.ASCII.GetBytes(Path.GetFileName(file.Path), header.AsSpan(NameAt));
        return header;
    }

    /// <returns>The file that the header describes, in that directory.</returns>
    /// <exception cref="StoreException">No checkpoint has such a file.</exception>
    public static DataFile Read(ReadOnlySpan<byte> header, string directory)
    {
        var name = Encoding.ASCII.GetString(header[NameAt..].TrimEnd((byte)0));
        var bytes = BinaryPrimitives.ReadInt64LittleEndian(header);
        return RocksCheckpoint.IsNeededFile(name) && bytes >= 0
            ? new DataFile(Path.Combine(directory, name), bytes, BinaryPrimitives.ReadUInt32LittleEndian(header[8..]))
            : throw new StoreException(
                StoreFailure.Corrupt, directory, "The snapshot has a file with an invalid name or length");
    }
}
