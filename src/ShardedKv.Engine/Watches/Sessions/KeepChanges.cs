using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Watches;

/// <summary>
/// Tells a shard to keep its change history for the next day. Nodes with watchers repeat it every hour.
/// </summary>
/// <remarks>
/// The reply carries the shard's revision. Shards do not always keep a history, because that would lower the throughput
/// of puts to 0.86 of that without it.
/// </remarks>
internal sealed record KeepChanges(RoutingRange Shard) : KvRequest(default(Key))
{
    public const int Field = GroupCommandMessage.KeepChangesFieldNumber;

    /// <summary>How long the history is kept after this command, in the shard's time.</summary>
    public static readonly TimeSpan For = TimeSpan.FromDays(1);

    /// <summary>
    /// Sets <see cref="KeptChanges.OmitsParts"/>. It requires <see cref="FeatureLevels.LeanChanges"/>.
    /// </summary>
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
    /// <exception cref="CoreFormatException">The shard's range is invalid.</exception>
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
