using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Sessions;
using ShardedKv.Raft;
using Kind = ShardedKv.Engine.Formats.HandOffCommandMessage.Types.Kind;

namespace ShardedKv.Engine.HandOff;

/// <summary>Encodes a <see cref="HandOffCommand"/> as a GroupCommandMessage (log.proto) that holds a
/// HandOffCommandMessage (handoff.proto), and decodes it again.</summary>
internal static class HandOffCommandCodec
{
    internal const int Field = GroupCommandMessage.HandOffFieldNumber;

    private const int RowsField = HandOffCommandMessage.RowsFieldNumber;

    public static byte[] Encode(HandOffCommand command)
    {
        var otherFields = WithoutRows(command).ToByteArray();
        var rows = command is Stage stage ? stage.Packed : PackedRows.None;
        var level = command is Install { Manifest.IsShardTime: true } ? FeatureLevels.ShardTimes
            : rows.Count > 1 && rows.Size > HandOffBounds.ChunkBytesMax ? FeatureLevels.BulkPieces
            : FeatureLevels.HandOff;
        var size = otherFields.Length + rows.Size;
        var bytes = GC.AllocateUninitializedArray<byte>(
            WireWriter.SizeOfNumber(CommandCodec.Format) + WireWriter.SizeOfMessage(size) + CommandLevel.SizeOf(level));
        var writer = new WireWriter(bytes);
        writer.Number(GroupCommandMessage.FormatFieldNumber, CommandCodec.Format);
        writer.Message(Field, size);
        StagedRows.Write(ref writer, otherFields, RowsField, rows);
        CommandLevel.Write(ref writer, level);
        return bytes;
    }

    /// <summary>Whether <see cref="Encode"/> produced this command, which then begins with the two bytes of the format
    /// and the tag of the hand-off field.</summary>
    internal static bool IsHandOff(ReadOnlySpan<byte> command) =>
        command is [GroupCommandMessage.FormatFieldNumber << 3, _, (Field << 3) | (int)WireType.Bytes, ..];

    /// <summary>The keys and values of the rows are slices of <paramref name="bytes"/>.</summary>
    /// <param name="bytes">The nested message, as GroupCommandMessage.hand_off holds it.</param>
    /// <exception cref="CoreFormatException">The bytes are not a valid command, or the command exceeds its
    /// limits.</exception>
    internal static HandOffCommand Decode(ReadOnlyMemory<byte> bytes)
    {
        var (message, rows) = StagedRows.Read(HandOffCommandMessage.Parser, RowsField, bytes);
        if (message.Shard < 0 || message.Number < 1)
        {
            throw new CoreFormatException(
                $"a hand-off command is invalid: shard {message.Shard}, configuration {message.Number}");
        }

        var (shard, number) = (new ShardId(message.Shard), new ConfigNumber(message.Number));
        var expected = CopyCursor.From(message.Expected);
        var next = CopyCursor.From(message.Next);
        var manifest = HandOffManifest.From(message.Manifest);
        var sessionsFrom = message.SessionsFrom.IsEmpty ? (ReadOnlyMemory<byte>?)null : message.SessionsFrom.Memory;
        return message.Kind switch
        {
            Kind.Stage when next is not null =>
                new Stage(shard, number, expected, next, [], sessionsFrom) { Packed = rows },
            Kind.StageAgain when expected is not null => new StageAgain(shard, number, expected),
            Kind.Install when manifest is not null => new Install(shard, number, manifest),
            Kind.Collect => new Collect(shard, number),
            Kind.Collected => new Collected(shard, number),
            _ => throw new CoreFormatException(
                $"a hand-off command of kind {(int)message.Kind} is unknown or incomplete"),
        };
    }

    private static HandOffCommandMessage WithoutRows(HandOffCommand command)
    {
        HandOffCommandMessage message = command switch
        {
            Stage stage => new()
            {
                Kind = Kind.Stage,
                Expected = stage.Expected?.ToMessage(),
                Next = stage.Next.ToMessage(),
                SessionsFrom = UnsafeByteOperations.UnsafeWrap(stage.SessionsFrom.GetValueOrDefault()),
            },
            StageAgain again => new() { Kind = Kind.StageAgain, Expected = again.Expected.ToMessage() },
            Install install => new() { Kind = Kind.Install, Manifest = install.Manifest.ToMessage() },
            Collect => new() { Kind = Kind.Collect },
            Collected => new() { Kind = Kind.Collected },
            _ => throw new InvariantException("every type of hand-off command is handled"),
        };
        message.Shard = command.Shard.Value;
        message.Number = command.Number.Value;
        return message;
    }
}
