using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Watches;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>The stored record of one generation of a shard: <c>ShardRow</c> of store.proto.</summary>
/// <remarks>
/// This is a hot path: every log entry writes the records of the shards that it touches, and a read decodes one if its
/// snapshot is older than the last write. The codec is hand-written because the generated one encodes more slowly.
/// </remarks>
/// <param name="Restored">The progress of the newest restore into the shard, or null if there was none.</param>
internal sealed record ShardRecord(
    ShardState State, ConfigNumber Generation, RoutingRange Range, Revision Revision, RestoreMark? Restored = null)
{
    private const int Format = 1;
    private const int RestoredField = 7;
    private const int CopyField = 11;
    private const int ChangesField = 14;
    private const int LocksField = 15;
    private const int RestartsField = 16;
    private const int RewoundField = 17;

    /// <summary>The configuration that moved the shard away from this group, or null if none has.</summary>
    public ConfigNumber? LostAt { get; init; }

    /// <summary>The shard's next owner. It is null if <see cref="LostAt"/> is null.</summary>
    public GroupId? To { get; init; }

    /// <summary>The group from which the shard came or is being copied. It is null if the shard had no previous
    /// owner.</summary>
    public GroupId? From { get; init; }

    /// <summary>The progress of a staging shard's copy, or null if the copy has not begun.</summary>
    public CopyCursor? Copy { get; init; }

    /// <summary>The shard's time minus its group's log time, in milliseconds. It is 0 for a shard that has never
    /// moved.</summary>
    public long TimeOffset { get; init; }

    /// <summary>The log entry that froze the shard, if it is frozen. No later entry changes the shard's rows.</summary>
    public LogIndex FrozenAt { get; init; }

    /// <summary>Describes the change history that is kept for watches. It is null if none is kept.</summary>
    public KeptChanges? Changes { get; init; }

    /// <summary>Whether a transaction has locked any of the shard's keys.</summary>
    public bool HasLocks { get; init; }

    /// <summary>How often the copy has restarted while the group had index rows. It distinguishes the index rows of the
    /// current attempt from those that wait to be swept.</summary>
    public int Restarts { get; init; }

    /// <summary>The shard's revision when a restore or a recovery last replaced its entities, or 0. It fences the
    /// actors that recovered before.</summary>
    public Revision RewoundAt { get; init; }

    public byte[] Encode()
    {
        var copy = Copy?.ToMessage().ToByteArray();
        var bytes = new byte[SizeOfNumbers() + (Restored is null ? 0 : WireWriter.SizeOfMessage(Restored.Size))
            + (copy is null ? 0 : WireWriter.SizeOfMessage(copy.Length))
            + (Changes is null ? 0 : WireWriter.SizeOfMessage(Changes.Size))];
        var writer = new WireWriter(bytes);
        writer.Number(1, Format);
        writer.Number(2, (long)State);
        writer.Number(3, Generation.Value);
        writer.Number(4, Range.First);
        writer.Number(5, Range.End);
        writer.Number(6, Revision.Value);
        if (Restored is not null)
        {
            writer.Message(RestoredField, Restored.Size);
            Restored.Write(ref writer);
        }

        writer.Number(8, LostAt?.Value ?? 0);
        writer.Number(9, To?.Value ?? 0);
        writer.Number(10, From?.Value ?? 0);
        if (copy is not null)
        {
            writer.Message(CopyField, copy.Length);
            writer.Raw(copy);
        }

        writer.Number(12, FrozenAt.Value);
        writer.Number(13, TimeOffset);
        if (Changes is not null)
        {
            writer.Message(ChangesField, Changes.Size);
            Changes.Write(ref writer);
        }

        writer.Number(LocksField, HasLocks ? 1 : 0);
        WriteWithLongTag(ref writer, RestartsField, Restarts);
        WriteWithLongTag(ref writer, RewoundField, RewoundAt.Value);
        return bytes;
    }

    public static ShardRecord Decode(ReadOnlyMemory<byte> bytes)
    {
        var fields = new WireFields(bytes);
        fields.Format();
        RestoreMark? restored = fields.BytesOrNull(RestoredField) is { } mark ? RestoreMark.Read(mark) : null;
        CopyCursor? copy = fields.BytesOrNull(CopyField) is { } cursor
            ? CopyCursor.From(StrictParser.Parse(CopyCursorMessage.Parser, cursor))
            : null;
        KeptChanges? changes = fields.BytesOrNull(ChangesField) is { } kept ? KeptChanges.Read(kept) : null;
        var state = (ShardState)fields.Number(2);
        var lost = fields.Number(8) > 0;

        // A serving shard must not have been lost, and a frozen one must have been. A staging one may be either.
        if (state is < ShardState.Serving or > ShardState.Frozen
            || (state != ShardState.Staging && lost != (state == ShardState.Frozen)))
        {
            throw new CoreFormatException(
                $"a shard's record is invalid: state "
                + $"{fields.Number(2)}{(lost ? $", lost at {fields.Number(8)}" : "")}");
        }

        return new ShardRecord(
            state, new ConfigNumber(fields.Number(3)), new RoutingRange(fields.Number(4), fields.Number(5)),
            new Revision(fields.Number(6)),
            restored)
        {
            LostAt = lost ? new ConfigNumber(fields.Number(8)) : null,
            To = GroupOf(fields.Number(9)),
            From = GroupOf(fields.Number(10)),
            Copy = copy,
            FrozenAt = new LogIndex(fields.Number(12)),
            TimeOffset = fields.Number(13),
            Changes = changes,
            HasLocks = fields.Flag(LocksField),
            Restarts = (int)fields.Number(RestartsField),
            RewoundAt = new Revision(fields.Number(RewoundField)),
        };
    }

    // Zero can stand for no group, because g0 is the meta group and holds no shards.
    private static GroupId? GroupOf(long number) => number == 0 ? null : new GroupId((int)number);

    /// <summary>The tags of the fields from 16 on take two bytes.</summary>
    private static int SizeWithLongTag(long value) => value > 0 ? 1 + WireWriter.SizeOfNumber(value) : 0;

    private static void WriteWithLongTag(ref WireWriter writer, int field, long value)
    {
        if (value > 0)
        {
            writer.Varint((ulong)field << 3);
            writer.Varint((ulong)value);
        }
    }

    private int SizeOfNumbers() =>
        WireWriter.SizeOfNumber(Format) + WireWriter.SizeOfNumber((long)State)
        + WireWriter.SizeOfNumber(Generation.Value) + WireWriter.SizeOfNumber(Range.First)
        + WireWriter.SizeOfNumber(Range.End) + WireWriter.SizeOfNumber(Revision.Value)
        + WireWriter.SizeOfNumber(LostAt?.Value ?? 0) + WireWriter.SizeOfNumber(To?.Value ?? 0)
        + WireWriter.SizeOfNumber(From?.Value ?? 0)
        + WireWriter.SizeOfNumber(FrozenAt.Value) + WireWriter.SizeOfNumber(TimeOffset)
        + WireWriter.SizeOfNumber(HasLocks ? 1 : 0) + SizeWithLongTag(Restarts) + SizeWithLongTag(RewoundAt.Value);
}
