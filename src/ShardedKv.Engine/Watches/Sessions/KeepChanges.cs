using ShardedKv.Core.Formats;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Watches;

/// <summary>From now on a shard keeps its changes for those who watch it, and so for a day. Nodes with watchers ask for it anew each hour.</summary>
/// <remarks>Answered with the shard's revision. Rejected: to keep them always. Puts a second would be 0.86 of those without.</remarks>
internal sealed record KeepChanges(RoutingRange Shard) : KvRequest(default(Key))
{
    /// <summary>In GroupCommandMessage.</summary>
    public const int Field = 9;

    private const int CommandFormat = 1;

    /// <summary>In the shard's time.</summary>
    public static readonly TimeSpan For = TimeSpan.FromDays(1);

    /// <summary>As <see cref="KeptChanges.OmitsParts"/>. Needs <see cref="FeatureLevels.LeanChanges"/>.</summary>
    public bool OmitsParts { get; init; }

    public override bool IsWrite => true;

    internal override RoutingKey PlaceBy(KeyHashing hashing) => new((uint)Shard.First);

    public byte[] Encode()
    {
        var size = WireWriter.SizeOfNumber(Shard.First) + WireWriter.SizeOfNumber(Shard.End)
            + WireWriter.SizeOfNumber(OmitsParts ? 1 : 0);
        var level = OmitsParts ? FeatureLevels.LeanChanges : FeatureLevels.Watches;
        var bytes = new byte[WireWriter.SizeOfNumber(CommandFormat) + WireWriter.SizeOfMessage(size) + CommandLevel.SizeOf(level)];
        var writer = new WireWriter(bytes);
        writer.Number(1, CommandFormat);
        writer.Message(Field, size);
        writer.Number(1, Shard.First);
        writer.Number(2, Shard.End);
        writer.Number(3, OmitsParts ? 1 : 0);
        CommandLevel.Write(ref writer, level);
        return bytes;
    }

    /// <param name="bytes">The nested message.</param>
    /// <exception cref="CoreFormatException">No shard has such a range.</exception>
    public static KeepChanges Decode(ReadOnlyMemory<byte> bytes)
    {
        long first = 0, end = 0, omitsParts = 0;
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    first = reader.ReadNumber(type);
                    break;
                case 2:
                    end = reader.ReadNumber(type);
                    break;
                case 3:
                    omitsParts = reader.ReadNumber(type);
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        return first >= 0 && first < end && end <= RoutingRange.EndMax
            ? new KeepChanges(new RoutingRange(first, end)) { OmitsParts = omitsParts != 0 }
            : throw new CoreFormatException($"a command to keep changes has the invalid shard range [{first}, {end})");
    }

    internal override RequestType Type => RequestTypes.KeepChanges;
}
