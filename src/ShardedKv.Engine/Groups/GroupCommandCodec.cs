using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Groups;

/// <summary>Encodes a data group's restore and configuration commands as <c>GroupCommandMessage</c> of log.proto.
/// <see cref="CommandCodec"/> encodes the writes that belong to a session.</summary>
internal static class GroupCommandCodec
{
    internal const int ApplyConfigurationField = 3;
    internal const int RestoreField = 4;

    /// <param name="clusterLevel">It decides whether the restore fences actors.</param>
    public static byte[] Encode(Restore restore, int clusterLevel = FeatureLevels.First)
    {
        var size = RestoreCodec.SizeOf(restore);
        var level = Math.Max(CommandLevel.Of(restore), clusterLevel);
        var bytes = GC.AllocateUninitializedArray<byte>(
            WireWriter.SizeOfNumber(CommandCodec.Format) + WireWriter.SizeOfMessage(size) + CommandLevel.SizeOf(level));
        var writer = new WireWriter(bytes);
        writer.Number(1, CommandCodec.Format);
        writer.Message(RestoreField, size);
        RestoreCodec.Write(ref writer, restore);
        CommandLevel.Write(ref writer, level);
        return bytes;
    }

    /// <param name="level">Pass <see cref="FeatureLevels.HandOff"/> if the configuration moves a shard to another
    /// group.</param>
    public static byte[] Encode(ApplyConfiguration command, int level = FeatureLevels.First) => new GroupCommandMessage
    {
        Format = 1,
        FeatureLevel = Messages.WriteLevel(
            command.Limits.Hashing == KeyHashing.WholeKey ? level : Math.Max(level, FeatureLevels.KeyTags)),
        ApplyConfiguration = new ApplyConfigurationMessage
        {
            Configuration = Messages.Write(command.Configuration),
            Limits = Messages.Write(command.Limits),
        },
    }.ToByteArray();

    /// <param name="bytes">The nested message in the field <c>GroupCommandMessage.apply_configuration</c>.</param>
    internal static ApplyConfiguration ReadApplyConfiguration(ReadOnlyMemory<byte> bytes)
    {
        var message = Messages.Parse(ApplyConfigurationMessage.Parser, bytes);
        return new ApplyConfiguration(Messages.Read(message.Configuration), Messages.Read(message.Limits));
    }
}
