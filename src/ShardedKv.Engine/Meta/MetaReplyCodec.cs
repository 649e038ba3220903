using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Meta;

/// <summary>Converts the meta group's replies to and from <c>MetaReplyMessage</c> of meta.proto, in which they are sent
/// between nodes and stored.</summary>
internal static class MetaReplyCodec
{
    public static byte[] Encode(MetaReply reply) => Write(reply).ToByteArray();

    /// <summary>Reads a reply.</summary>
    /// <exception cref="CoreFormatException">The bytes are not a reply of the meta group.</exception>
    public static MetaReply Decode(ReadOnlyMemory<byte> bytes) => Read(Messages.Parse(MetaReplyMessage.Parser, bytes));

    internal static MetaReplyMessage Write(MetaReply reply)
    {
        var message = new MetaReplyMessage { Format = 1 };
        switch (reply)
        {
            case MetaAccepted:
                message.Accepted = new MetaAcceptedMessage();
                break;
            case EpochAcquired acquired:
                message.EpochAcquired = new MetaEpochMessage { Epoch = acquired.Epoch };
                break;
            case GroupFormed formed:
                message.GroupFormed = PlacementCodec.Write(formed.Placement);
                break;
            case ConfigurationAccepted accepted:
                message.ConfigurationAccepted = new MetaConfigurationMessage { Number = accepted.Number.Value };
                break;
            case OperationAccepted accepted:
                message.OperationAccepted = Ids.Write(accepted.Operation.Value);
                break;
            case PlacementChanged changed:
                message.PlacementChanged = PlacementCodec.Write(changed.Placement);
                break;
            case MetaConflict conflict:
                message.Conflict = new MetaConflictMessage { Last = conflict.Last.Value, Epoch = conflict.Epoch };
                break;
            case MetaRefused refused:
                message.Refused = new MetaRefusedMessage { Reason = refused.Reason };
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(reply), reply, "unknown meta reply type");
        }

        return message;
    }

    internal static MetaReply Read(MetaReplyMessage message)
    {
        Messages.CheckFormat(message.Format, "a meta reply");
        return message.ReplyCase switch
        {
            MetaReplyMessage.ReplyOneofCase.Accepted => new MetaAccepted(),
            MetaReplyMessage.ReplyOneofCase.EpochAcquired => new EpochAcquired(message.EpochAcquired.Epoch),
            MetaReplyMessage.ReplyOneofCase.GroupFormed => new GroupFormed(PlacementCodec.Read(message.GroupFormed)),
            MetaReplyMessage.ReplyOneofCase.ConfigurationAccepted =>
                new ConfigurationAccepted(new ConfigNumber(message.ConfigurationAccepted.Number)),
            MetaReplyMessage.ReplyOneofCase.OperationAccepted =>
                new OperationAccepted(new RequestId(Ids.Read(message.OperationAccepted))),
            MetaReplyMessage.ReplyOneofCase.PlacementChanged =>
                new PlacementChanged(PlacementCodec.Read(message.PlacementChanged)),
            MetaReplyMessage.ReplyOneofCase.Conflict =>
                new MetaConflict(new ConfigNumber(message.Conflict.Last), message.Conflict.Epoch),
            MetaReplyMessage.ReplyOneofCase.Refused => new MetaRefused(message.Refused.Reason),
            _ => throw new CoreFormatException("unknown meta reply kind"),
        };
    }
}
