using Google.Protobuf;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Encodes a <see cref="BootstrapRecord"/> as the <c>BootstrapMessage</c> of bootstrap.proto, which is its format on
/// disk and between nodes.
/// </summary>
internal static class BootstrapCodec
{
    public static byte[] Encode(BootstrapRecord record)
    {
        var message = new BootstrapMessage { Format = 1, Cluster = Ids.Write(record.Cluster.Value) };
        message.RestoresOnStart = record.RestoresOnStart;
        message.Members.AddRange(record.Members.Select(member => new BootstrapMemberMessage
        {
            Name = member.Name.Value,
            Incarnation = Ids.Write(member.Incarnation.Value),
            Replica = member.Replica.Value,
            Address = member.Address,
            HttpAddress = member.HttpAddress,
            Zone = member.Zone,
        }));
        return message.ToByteArray();
    }

    /// <exception cref="CoreFormatException">The bytes are not a bootstrap record, or have a newer format.</exception>
    public static BootstrapRecord Decode(ReadOnlyMemory<byte> bytes)
    {
        var message = Messages.Parse(BootstrapMessage.Parser, bytes);
        Messages.CheckFormat(message.Format, "a bootstrap record");
        var members = message.Members.Select(member => new BootstrapMember(
            new NodeName(member.Name),
            new DirectoryId(Ids.Read(member.Incarnation)),
            new ReplicaId(member.Replica),
            member.Address,
            member.HttpAddress)
        {
            Zone = member.Zone,
        });
        return new BootstrapRecord(new ClusterId(Ids.Read(message.Cluster)), [.. members])
        {
            RestoresOnStart = message.RestoresOnStart,
        };
    }
}
