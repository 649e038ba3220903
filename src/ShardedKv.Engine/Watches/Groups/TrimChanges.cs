using Google.Protobuf;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;

namespace ShardedKv.Engine.Watches;

/// <summary>
/// An internal command that a group's leader proposes while disks are full. Each shard drops the older half of its
/// change history. The history holds copies of values, and a client's deletes do not free that space.
/// </summary>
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
