using Google.Protobuf;
using ShardedKv.Core.Groups;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;

namespace ShardedKv.Engine.Watches;

/// <summary>A group's own command while its disks are full: each shard drops the older half of the changes that it
/// keeps for watchers. They hold copies of values, and no delete of a client removes them.</summary>
internal static class TrimChanges
{
    public const int Field = GroupCommandMessage.TrimChangesFieldNumber;

    public static byte[] Encode() => new GroupCommandMessage
    {
        Format = 1,
        FeatureLevel = Messages.WriteLevel(FeatureLevels.TrimmedChanges),
        TrimChanges = new(),
    }.ToByteArray();

    public static ChangesTrimmed Apply(GroupState state)
    {
        foreach (var shard in state.Serving.Where(shard => shard.Changes.Kept is not null))
        {
            shard.Changes.Trim(shard.Revision);
            state.ShardGenerations.Touch(shard);
        }

        return new ChangesTrimmed();
    }
}

/// <summary>The answer to <see cref="TrimChanges"/>.</summary>
internal sealed record ChangesTrimmed : GroupReply;
