using System.Buffers.Binary;
using ShardedKv.Simulation.Disks;

namespace ShardedKv.Simulation.Nodes;

/// <summary>A store as it is sent: a manifest and numbered chunks of rows, each with a checksum in front.</summary>
internal static class SnapshotFile
{
    private const int RowsPerChunk = 8;

    public static int Chunks(SimulatedStore store) => (store.Rows + RowsPerChunk - 1) / RowsPerChunk;

    public static byte[] Manifest(SimulatedStore store) => Sealed(writer => writer.Write(Chunks(store)));

    /// <returns>Chunks; null: it is damaged.</returns>
    public static int? ReadManifest(ReadOnlyMemory<byte> manifest) => Open(manifest)?.ReadInt32();

    public static byte[] Chunk(SimulatedStore store, int number) => Sealed(writer =>
    {
        KeyValuePair<byte[], ReadOnlyMemory<byte>>[] rows = [.. store.Range(number * RowsPerChunk, RowsPerChunk)];
        writer.Write(rows.Length);
        foreach (var (key, value) in rows)
        {
            writer.Write(key.Length);
            writer.Write(key);
            writer.Write(value.Length);
            writer.Write(value.Span);
        }
    });

    /// <returns>Null: it is damaged.</returns>
    public static KeyValuePair<byte[], ReadOnlyMemory<byte>>[]? ReadChunk(ReadOnlyMemory<byte> chunk)
    {
        if (Open(chunk) is not { } reader)
        {
            return null;
        }

        var rows = new KeyValuePair<byte[], ReadOnlyMemory<byte>>[reader.ReadInt32()];
        for (var i = 0; i < rows.Length; i++)
        {
            var key = reader.ReadBytes(reader.ReadInt32());
            rows[i] = new(key, reader.ReadBytes(reader.ReadInt32()));
        }

        return rows;
    }

    private static byte[] Sealed(Action<BinaryWriter> write)
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(0UL);
        write(writer);
        var bytes = stream.ToArray();
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, ChecksumOf(bytes));
        return bytes;
    }

    private static BinaryReader? Open(ReadOnlyMemory<byte> sealedBytes)
    {
        var bytes = sealedBytes.ToArray();
        return BinaryPrimitives.ReadUInt64LittleEndian(bytes) == ChecksumOf(bytes)
            ? new BinaryReader(new MemoryStream(bytes, sizeof(ulong), bytes.Length - sizeof(ulong)))
            : null;
    }

    private static ulong ChecksumOf(byte[] bytes) => RowHash.Of([], bytes.AsSpan(sizeof(ulong)));
}
