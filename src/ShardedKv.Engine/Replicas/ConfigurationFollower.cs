using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Decides when the leader of a data group proposes the next configuration, so that the group applies all
/// configurations one by one, in order.</summary>
/// <remarks>Each replica has its own instance. It does no I/O, reads no clock and is not thread-safe.</remarks>
internal sealed class ConfigurationFollower
{
    // The milliseconds before a retry if the proposal was applied without effect. A group refuses a configuration while
    // it has too many generations of a shard, and a retry after every entry would leave it no time for other work.
    private const long RefusedPause = 200;

    // The milliseconds before a retry if the proposal has not been applied. It may have been refused before it reached
    // the log, or have been truncated after its term ended.
    private const long LostPause = 1_000;

    private (ConfigNumber From, Term Term, LogIndex Before, long Time)? proposed;

    /// <summary>Call on each tick, after entries are applied, and when the cluster's metadata changes.</summary>
    /// <param name="at">The group's current configuration.</param>
    /// <returns>The encoded command that applies the next configuration. Null if there is none, if this replica does
    /// not lead, or if it is too early to repeat the last proposal.</returns>
    public byte[]? Next(ReplicaStatus status, ConfigNumber at, MetaState meta, MonotonicTime now)
    {
        if (status.Role != ReplicaRole.Leader || !IsDue(status, at, now) || Next(at, meta) is not { } command)
        {
            return null;
        }

        proposed = (at, status.Term, status.LastLog.Index.Next(), now.Milliseconds);
        return command;
    }

    /// <returns>The encoded command that applies the configuration after <paramref name="at"/>, or null if there is
    /// none yet.</returns>
    public static byte[]? Next(ConfigNumber at, MetaState meta)
    {
        if (meta.ConfigurationOf(at.Next()) is not { } next)
        {
            return null;
        }

        var moves = at.Value > 0 && !meta.ConfigurationOf(at)!.Shards.SequenceEqual(next.Shards);
        return GroupCommandCodec.Encode(
            new ApplyConfiguration(next, meta.Limits), moves ? FeatureLevels.HandOff : FeatureLevels.First);
    }

    private bool IsDue(ReplicaStatus status, ConfigNumber at, MonotonicTime now) =>
        proposed is not { } last
        || last.From != at
        || last.Term != status.Term
        || now.Milliseconds - last.Time >= (status.Applied < last.Before ? LostPause : RefusedPause);
}
