using System.Buffers.Binary;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Store;

namespace ShardedKv.Backups.Points;

/// <summary>A key in a layer of a restore point: LayerRowMessage of backup.proto.</summary>
/// <param name="Revision">0 says that the key was deleted.</param>
/// <param name="ExpiresAt">In the shard's time, so that the row stays the same while its time runs; 0 is never.</param>
internal readonly record struct LayerRow(Key Key, long Revision, ReadOnlyMemory<byte> Value, long ExpiresAt)
{
    public bool IsDeleted => Revision == 0;

    /// <summary>In a block, with its tag and length.</summary>
    public int EncodedBytes => WireWriter.SizeOfMessage(Size);

    private int Size =>
        WireWriter.SizeOfBytes(Key.Memory.Length) + WireWriter.SizeOfNumber(Revision)
        + WireWriter.SizeOfBytes(Value.Length) + WireWriter.SizeOfNumber(ExpiresAt);

    public static LayerRow Deletion(Key key) => new(key, 0, default, 0);

    /// <param name="time">The shard's time when it was exported.</param>
    public static LayerRow Of(BackupRow row, long time) =>
        new(row.Key, row.Revision.Value, row.Value, row.ExpiresIn is null ? 0 : time + row.ExpiryMilliseconds);

    /// <param name="time">The shard's time at the point that is restored.</param>
    public BackupRow At(long time) => new(Key, new Revision(Revision), Value)
    {
        ExpiresIn = ExpiresAt == 0 ? null : TimeSpan.FromMilliseconds(Math.Max(1, ExpiresAt - time)),
    };

    /// <summary>The same row with a hash in place of its value.</summary>
    public LayerRow Fingerprint()
    {
        if (IsDeleted)
        {
            return this;
        }

        var hash = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(hash, RowHash.Of(Key.Span, Value.Span));
        return this with { Value = hash };
    }

    /// <summary>A revision alone would not do: a restore can bring another value with the same revision.</summary>
    public bool Matches(LayerRow fingerprint) =>
        Revision == fingerprint.Revision && ExpiresAt == fingerprint.ExpiresAt
        && BinaryPrimitives.TryReadUInt64LittleEndian(fingerprint.Value.Span, out var hash)
        && hash == RowHash.Of(Key.Span, Value.Span);

    /// <param name="bytes">Exactly <see cref="EncodedBytes"/> long.</param>
    public void Encode(Span<byte> bytes)
    {
        var writer = new WireWriter(bytes);
        writer.Message(1, Size);
        writer.Bytes(1, Key.Span);
        writer.Number(2, Revision);
        writer.Bytes(3, Value.Span);
        writer.Number(4, ExpiresAt);
    }

    /// <returns>The rows of a block, as slices of it.</returns>
    /// <exception cref="CoreFormatException">The bytes are not a block of rows.</exception>
    public static List<LayerRow> DecodeBlock(ReadOnlyMemory<byte> block)
    {
        var rows = new List<LayerRow>();
        var reader = new WireReader(block);
        while (reader.TryReadTag(out _, out var type))
        {
            rows.Add(Decode(reader.ReadBytes(type)));
        }

        return rows;
    }

    private static LayerRow Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        var (key, revision, value, expiresAt) = (fields.Bytes(1), fields.Number(2), fields.Bytes(3), fields.Number(4));
        return Key.TryOf(key, out var valid) && revision >= 0
            ? new LayerRow(valid, revision, value, expiresAt)
            : throw new CoreFormatException($"a row has a key of {key.Length} bytes and the revision {revision}");
    }
}
