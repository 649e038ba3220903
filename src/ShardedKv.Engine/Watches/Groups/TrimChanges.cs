using ShardedKv.Core.Formats;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Life;
using ShardedKv.Core.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Watches;

/// <summary>A group's own command while its disks are full: each shard drops the older half of the changes that it
/// keeps for watchers. They hold copies of values, and no delete of a client removes them.</summary>
internal static class TrimChanges
{
    /// <summary>In GroupCommandMessage.</summary>
    public const int Field = 10;

    private const int CommandFormat = 1;

    public static byte[] Encode()
    {
        var bytes = new byte[WireWriter.SizeOfNumber(CommandFormat) + WireWriter.SizeOfMessage(0)
            + CommandLevel.SizeOf(FeatureLevels.TrimmedChanges)];
        var writer = new WireWriter(bytes);
        writer.Number(1, CommandFormat);
        writer.Message(Field, 0);
        CommandLevel.Write(ref writer, FeatureLevels.TrimmedChanges);
        return bytes;
    }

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
