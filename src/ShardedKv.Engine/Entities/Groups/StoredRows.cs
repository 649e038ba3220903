using ShardedKv.Core.Entities;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Entities;

/// <summary>Reads the few fields of the plugin's rows that a shard needs. persistence.proto in
/// <c>ShardedKv.Persistence</c> defines them. Each method returns null for bytes that are malformed.</summary>
internal static class StoredRows
{
    private const int SnapshotTimeField = 1;
    private const int SnapshotBlobField = 4;
    private const int PointerTagsField = 6;

    /// <returns>The time of a SnapshotRow, in ticks.</returns>
    public static long? TimeOf(ReadOnlyMemory<byte> snapshot) => Checked(snapshot, static row =>
    {
        var reader = new WireReader(row);
        return reader.TrySeek(SnapshotTimeField, out var type) ? reader.ReadFixed64(type) : 0;
    });

    /// <returns>The ID of a SnapshotRow's upload, which is empty if it has none.</returns>
    public static ReadOnlyMemory<byte>? BlobOf(ReadOnlyMemory<byte> snapshot) => Checked(snapshot, static row =>
        new WireFields(row).Bytes(SnapshotBlobField) is { Length: EntityWrite.BlobIdBytes } blob ? blob : default);

    /// <returns>The number of a RowPointer's tags.</returns>
    public static int? TagsOf(ReadOnlyMemory<byte> pointer) => Checked(pointer, static row =>
    {
        var tags = 0;
        for (var reader = new WireReader(row); reader.TrySeek(PointerTagsField, out var type); tags++)
        {
            reader.Skip(type);
        }

        return tags;
    });

    private static T? Checked<T>(ReadOnlyMemory<byte> row, Func<ReadOnlyMemory<byte>, T> read)
        where T : struct
    {
        try
        {
            return read(row);
        }
        catch (CoreFormatException)
        {
            return null;
        }
    }
}
