using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Groups;

/// <summary>Encodes and decodes an <see cref="EntryBatch"/> as <c>EntryBatchMessage</c> of log.proto.</summary>
internal static class EntryBatchCodec
{
    private const int Format = 1;
    private const int CommandsField = 4;

    /// <summary>Encodes a batch. Its feature level is the highest that any of the commands needs.</summary>
    public static byte[] Encode(LogTime logTime, IReadOnlyList<ReadOnlyMemory<byte>> commands)
    {
        var level = FeatureLevels.First;
        var size = WireWriter.SizeOfNumber(Format) + WireWriter.SizeOfNumber(logTime.UnixMilliseconds);
        for (var i = 0; i < commands.Count; i++)
        {
            level = Math.Max(level, CommandLevel.Of(commands[i]));
            size += WireWriter.SizeOfMessage(commands[i].Length);
        }

        size += WireWriter.SizeOfNumber(level);

        var bytes = GC.AllocateUninitializedArray<byte>(size);
        var writer = new WireWriter(bytes);
        writer.Number(1, Format);
        writer.Number(2, level);
        writer.Number(3, logTime.UnixMilliseconds);
        for (var i = 0; i < commands.Count; i++)
        {
            writer.Message(CommandsField, commands[i].Length);
            writer.Raw(commands[i].Span);
        }

        return bytes;
    }

    /// <returns>The batch's log time, or null if the bytes before its commands are malformed.</returns>
    internal static LogTime? LogTimeOf(ReadOnlyMemory<byte> payload)
    {
        try
        {
            var reader = new WireReader(payload);
            while (reader.TryReadTag(out var field, out var type) && field != CommandsField)
            {
                if (field == 3)
                {
                    return new LogTime(reader.ReadNumber(type));
                }

                reader.Skip(type);
            }
        }
        catch (CoreFormatException)
        {
            return null;
        }

        return default(LogTime);
    }

    /// <exception cref="CoreFormatException">The bytes are not a batch, or need a feature level that this version does
    /// not support. The replica must then stop, because its state would otherwise diverge from that of the other
    /// replicas.</exception>
    public static EntryBatch Decode(ReadOnlyMemory<byte> payload)
    {
        var level = 0L;
        var logTime = 0L;
        var commands = new List<ReadOnlyMemory<byte>>();
        var reader = new WireReader(payload);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    reader.ReadFormat(type);
                    break;
                case 2:
                    level = reader.ReadNumber(type);
                    break;
                case 3:
                    logTime = reader.ReadNumber(type);
                    break;
                case CommandsField:
                    commands.Add(reader.ReadBytes(type));
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        if (level is < FeatureLevels.First or > FeatureLevels.Known)
        {
            throw new CoreFormatException(
                $"a log entry needs feature level {level}, "
                + $"but this version supports levels {FeatureLevels.First} to {FeatureLevels.Known}");
        }

        return new EntryBatch((int)level, new LogTime(logTime), commands);
    }
}
