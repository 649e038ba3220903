using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Core.Groups;

/// <summary>What the leader of a data group has to log so that its group follows the configurations one by one.</summary>
/// <remarks>Of one replica. Pure: time comes in with each call. One caller at a time.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ConfigurationFollower
{
    // A group that has too many generations of a shard refuses: asked again with each entry, it would do nothing else.
    private const long RefusedPause = 200;

    // The proposal may have been refused at the door, or cut from the log with the term that it was made in.
    private const long LostPause = 1_000;

    private (ConfigNumber From, Term Term, LogIndex Before, long Time)? proposed;

    /// <summary>To be asked whenever something is applied or g0 says something new, and on each tick.</summary>
    /// <param name="at">The configuration that the group is at.</param>
    /// <returns>The encoded command for the next number; null when there is none, when this replica does not lead, and while the last proposal may yet be
    /// applied.</returns>
    public byte[]? Next(ReplicaStatus status, ConfigNumber at, MetaState meta, MonotonicTime now)
    {
        if (status.Role != ReplicaRole.Leader || !IsDue(status, at, now) || Next(at, meta) is not { } command)
        {
            return null;
        }

        proposed = (at, status.Term, status.LastLog.Index.Next(), now.Milliseconds);
        return command;
    }

    /// <returns>The encoded command for the number after <paramref name="at"/>; null when there is none yet.</returns>
    public static byte[]? Next(ConfigNumber at, MetaState meta)
    {
        if (meta.ConfigurationOf(at.Next()) is not { } next)
        {
            return null;
        }

        var moves = at.Value > 0 && !meta.ConfigurationOf(at)!.Shards.SequenceEqual(next.Shards);
        return GroupCommandCodec.Encode(new ApplyConfiguration(next, meta.Limits), moves ? FeatureLevels.HandOff : FeatureLevels.First);
    }

    private bool IsDue(ReplicaStatus status, ConfigNumber at, MonotonicTime now) =>
        proposed is not { } last
        || last.From != at
        || last.Term != status.Term
        || now.Milliseconds - last.Time >= (status.Applied < last.Before ? LostPause : RefusedPause);
}
