using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Entities;

/// <summary>A reply about entities. It stays encoded until it reaches the plugin.</summary>
internal abstract record EntityAnswer(ReadOnlyMemory<byte> Encoded) : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;

    public virtual bool Equals(EntityAnswer? other) =>
        base.Equals(other) && Encoded.Span.SequenceEqual(other.Encoded.Span);

    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Encoded.Length);
}

/// <summary>The reply to <see cref="WriteEntities"/>. All writes were stored, except for those that it names.</summary>
/// <param name="Encoded">An EntityRefusalsMessage of reply.proto.</param>
internal sealed record EntitiesWritten(ReadOnlyMemory<byte> Encoded) : EntityAnswer(Encoded)
{
    /// <exception cref="CoreFormatException">The reply is malformed.</exception>
    public EntityRefusal[] ReadRefusals() =>
        Encoded.IsEmpty ? [] : WireReader.ReadAll(Encoded, 1, EntityRefusal.Decode, WriteEntities.RowsMax);

    public static byte[] Encode(IReadOnlyList<EntityRefusal> refusals)
    {
        var bytes = refusals.Count == 0 ? [] : new byte[refusals.Sum(one => WireWriter.SizeOfMessage(one.Size))];
        var writer = new WireWriter(bytes);
        for (var place = 0; place < refusals.Count; place++)
        {
            refusals[place].Write(ref writer, 1);
        }

        return bytes;
    }
}

/// <summary>Why a write of an entity was not stored. The numbers are part of the stored format.</summary>
internal enum RefusalCause
{
    /// <summary>The writer belongs to another life of the entity, or has outlived a restore.</summary>
    Fenced = 1,

    /// <summary>Another writer has stored events that this one does not know of.</summary>
    Behind = 2,

    /// <summary>The upload of a large row has expired.</summary>
    BlobMissing = 3,

    /// <summary>The stored snapshot has an upload, which the write must name.</summary>
    ReplacesBlob = 4,

    KeyTooLong = 5,
    ValueTooLong = 6,

    /// <summary>A row of the write, or the stored head, is not in its format.</summary>
    Malformed = 7,
}

/// <summary>A write of <see cref="WriteEntities"/> that has changed nothing.</summary>
/// <param name="Place">Of the write in its batch.</param>
/// <param name="Highest">The entity's highest sequence number, or null if it does not exist.</param>
internal sealed record EntityRefusal(int Place, RefusalCause Cause, long? Highest)
{
    /// <summary>The upload of <see cref="RefusalCause.ReplacesBlob"/>.</summary>
    public ReadOnlyMemory<byte> Blob { get; init; }

    public int Size => WireWriter.SizeOfNumber(Place) + WireWriter.SizeOfNumber((long)Cause)
        + WireWriter.SizeOfNumber((Highest + 1) ?? 0) + WireWriter.SizeOfBytes(Blob.Length);

    public static EntityRefusal Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        return new((int)fields.Number(1), (RefusalCause)fields.Number(2), fields.Has(3) ? fields.Number(3) - 1 : null)
        {
            Blob = fields.Bytes(4),
        };
    }

    public void Write(ref WireWriter writer, int field)
    {
        writer.Message(field, Size);
        writer.Number(1, Place);
        writer.Number(2, (long)Cause);
        writer.Number(3, (Highest + 1) ?? 0);
        writer.Bytes(4, Blob.Span);
    }
}
