using System.Collections.Immutable;
using Google.Protobuf;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>Converts the meta group's state to and from <c>MetaStateMessage</c> of meta.proto, in which nodes send and
/// save it.</summary>
internal static class MetaStateCodec
{
    public static byte[] Encode(MetaState state)
    {
        var message = Write(state);
        for (var i = 0; i < state.Configurations.Length; i++)
        {
            message.Configurations.Add(WriteConfiguration(state, i));
        }

        return message.ToByteArray();
    }

    /// <summary>Reads a whole state, including its configurations.</summary>
    /// <exception cref="CoreFormatException">The bytes are not a state, or have a newer format.</exception>
    public static MetaState Decode(ReadOnlyMemory<byte> bytes)
    {
        var message = Messages.Parse(MetaStateMessage.Parser, bytes);
        return Read(message, ConfigurationChanges.ReadAll(message.Configurations));
    }

    /// <summary>Writes a configuration as its difference from the previous one. Below the feature level of hand-off it
    /// is written in full, because older versions cannot read differences.</summary>
    /// <param name="index">The position in the state's list of configurations.</param>
    internal static ConfigurationMessage WriteConfiguration(MetaState state, int index) =>
        index == 0 || state.FeatureLevel < FeatureLevels.HandOff
            ? Messages.Write(state.Configurations[index])
            : ConfigurationChanges.Write(state.Configurations[index], state.Configurations[index - 1]);

    /// <summary>Writes the state without its configurations, which the store keeps in rows of their own.</summary>
    internal static MetaStateMessage Write(MetaState state)
    {
        var message = new MetaStateMessage
        {
            Format = 1,
            Cluster = Ids.Write(state.Cluster.Value),
            Limits = Messages.Write(state.Limits),
            ShardCount = state.ShardCount,
            Version = state.Version,
            Epoch = state.Epoch,
            EpochHolder = state.EpochHolder,
            NextGroup = state.NextGroup,
            NextReplica = state.NextReplica,
            FeatureLevel = Messages.WriteLevel(state.FeatureLevel),
        };
        message.Nodes.AddRange(state.Nodes.Values.Select(Messages.Write));
        message.Placements.AddRange(state.Placements.Values.Select(PlacementCodec.Write));
        message.Operations.AddRange(state.Operations.Select(OperationCodec.Write));
        message.Left.AddRange(
            state.Left.Select(left => new LeftGroupMessage { Group = left.Key.Value, Number = left.Value.Value }));
        message.Drained.AddRange(state.Drained.Select(Write));
        message.Retired.AddRange(state.Retired.Select(Write));
        message.Recovery = state.Recovery?.ToMessage();
        message.Access = state.Access.ToMessage();
        message.Origin = state.Origin.ToMessage();
        message.Verdicts = state.Verdicts.ToMessage();
        message.Pinned.AddRange(state.Pinned.Select(shard => shard.Value));
        if (state.Planned is { } planned && state.PlannedFor is { } operation)
        {
            message.Planned = ConfigurationChanges.Write(planned, state.LastConfiguration());
            message.PlannedFor = Ids.Write(operation.Value);
        }

        return message;
    }

    internal static DrainedNodeMessage Write(DrainedNode node) =>
        new() { Name = node.Name.Value, Incarnation = Ids.Write(node.Incarnation.Value) };

    internal static DrainedNode Read(DrainedNodeMessage node) =>
        new(new NodeName(node.Name), new DirectoryId(Ids.Read(node.Incarnation)));

    internal static MetaState Read(MetaStateMessage message, ImmutableArray<Configuration> configurations)
    {
        Messages.CheckFormat(message.Format, "the meta state");
        return new MetaState(
            new ClusterId(Ids.Read(message.Cluster)),
            Messages.Read(message.Limits),
            message.ShardCount,
            message.Version,
            message.Nodes.Select(Messages.Read).ToImmutableSortedDictionary(node => node.Name, node => node),
            configurations,
            message.Placements.Select(PlacementCodec.Read)
                .ToImmutableSortedDictionary(placement => placement.Group, placement => placement),
            message.Epoch,
            message.EpochHolder,
            message.NextGroup,
            message.NextReplica)
        {
            FeatureLevel = Messages.ReadLevel(message.FeatureLevel),
            Operations = [.. message.Operations.Select(OperationCodec.Read)],
            Left = message.Left.ToImmutableSortedDictionary(
                left => new GroupId(left.Group), left => new ConfigNumber(left.Number)),
            Planned = message.Planned is null
                ? null
                : ConfigurationChanges.Read(
                    message.Planned, configurations.IsEmpty ? Configuration.Empty : configurations[^1]),
            Drained = [.. message.Drained.Select(Read)],
            Retired = [.. message.Retired.Select(Read)],
            Recovery = message.Recovery is null ? null : RecoveryRecord.Of(message.Recovery),
            Access = AccessRecord.Of(message.Access),
            Origin = OriginRecord.Of(message.Origin),
            Verdicts = VerdictRecord.Of(message.Verdicts),
            Pinned = [.. message.Pinned.Select(shard => new ShardId(shard))],
            PlannedFor = message.PlannedFor.IsEmpty ? null : new RequestId(Ids.Read(message.PlannedFor)),
        };
    }
}
