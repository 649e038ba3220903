using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Entities;

/// <summary>The reply to <see cref="RecoverEntity"/>.</summary>
/// <param name="Encoded">An <see cref="EntityState"/>.</param>
internal sealed record EntityRecovered(ReadOnlyMemory<byte> Encoded) : EntityAnswer(Encoded);

/// <summary>What a recovery has found, which is an EntityStateMessage of reply.proto.</summary>
/// <param name="Head">Null if the entity does not exist.</param>
/// <param name="SeenAt">The shard's revision.</param>
internal sealed record EntityState(EntityHead? Head, Revision SeenAt)
{
    /// <summary>A reply has at most so many rows of events.</summary>
    public const int RowsMax = 1_000;

    /// <summary>No further row of events follows once they have so many bytes.</summary>
    public const int EventBytesMax = 256 << 10;

    private const int SnapshotField = 3;
    private const int EventsField = 5;

    /// <summary>The newest snapshot within the bounds. If the search has stopped at its limit, it is the last one that
    /// was looked at, and its time is out of bounds.</summary>
    public EntityRow? Snapshot { get; init; }

    /// <summary>The sequence number from which events were read. It is 0 if none were read.</summary>
    public long From { get; init; }

    /// <summary>The rows that follow without a gap. The first one may also have earlier events.</summary>
    public EntityRow[] Events { get; init; } = [];

    /// <summary>Whether no row follows the <see cref="Events"/>.</summary>
    public bool IsComplete { get; init; }

    /// <exception cref="CoreFormatException">The bytes are malformed.</exception>
    public static EntityState Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        return new(EntityHead.Decode(fields.Bytes(1).Span), new Revision(fields.Number(2)))
        {
            Snapshot = fields.BytesOrNull(SnapshotField) is { } snapshot ? EntityRow.Decode(snapshot) : null,
            From = fields.Number(4),
            Events = WireReader.ReadAll(bytes, EventsField, EntityRow.Decode, RowsMax),
            IsComplete = fields.Flag(6),
        };
    }

    public byte[] Encode()
    {
        var head = Head?.Encode() ?? [];
        var bytes = GC.AllocateUninitializedArray<byte>(
            WireWriter.SizeOfBytes(head.Length) + WireWriter.SizeOfNumber(SeenAt.Value)
            + (Snapshot is { Size: var size } ? WireWriter.SizeOfMessage(size) : 0) + WireWriter.SizeOfNumber(From)
            + Events.Sum(static row => WireWriter.SizeOfMessage(row.Size))
            + WireWriter.SizeOfNumber(IsComplete ? 1 : 0));
        var writer = new WireWriter(bytes);
        writer.Bytes(1, head);
        writer.Number(2, SeenAt.Value);
        Snapshot?.Write(ref writer, SnapshotField);
        writer.Number(4, From);
        foreach (ref readonly var row in Events.AsSpan())
        {
            row.Write(ref writer, EventsField);
        }

        writer.Number(6, IsComplete ? 1 : 0);
        return bytes;
    }
}
