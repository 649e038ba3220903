using Google.Protobuf;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Watches;

/// <summary>From now on a shard keeps its changes for those who watch it, and so for a day. Nodes with watchers ask for it anew each hour.</summary>
/// <remarks>Answered with the shard's revision. Rejected: to keep them always. Puts a second would be 0.86 of those without.</remarks>
internal sealed record KeepChanges(RoutingRange Shard) : KvRequest(default(Key))
{
    public const int Field = GroupCommandMessage.KeepChangesFieldNumber;

    /// <summary>In the shard's time.</summary>
    public static readonly TimeSpan For = TimeSpan.FromDays(1);

    /// <summary>As <see cref="KeptChanges.OmitsParts"/>. Needs <see cref="FeatureLevels.LeanChanges"/>.</summary>
    public bool OmitsParts { get; init; }

    public override bool IsWrite => true;

    internal override RoutingKey PlaceBy(KeyHashing hashing) => new((uint)Shard.First);

    public byte[] Encode() => new GroupCommandMessage
    {
        Format = 1,
        FeatureLevel = Messages.WriteLevel(OmitsParts ? FeatureLevels.LeanChanges : FeatureLevels.Watches),
        KeepChanges = new() { First = Shard.First, End = Shard.End, OmitsParts = OmitsParts },
    }.ToByteArray();

    /// <param name="bytes">The nested message.</param>
    /// <exception cref="CoreFormatException">No shard has such a range.</exception>
    public static KeepChanges Decode(ReadOnlyMemory<byte> bytes)
    {
        var message = StrictParser.Parse(KeepChangesMessage.Parser, bytes);
        var (first, end) = (message.First, message.End);
        return first >= 0 && first < end && end <= RoutingRange.EndMax
            ? new KeepChanges(new RoutingRange(first, end)) { OmitsParts = message.OmitsParts }
            : throw new CoreFormatException($"a command to keep changes has the invalid shard range [{first}, {end})");
    }

    internal override RequestType Type => RequestTypes.KeepChanges;
}
