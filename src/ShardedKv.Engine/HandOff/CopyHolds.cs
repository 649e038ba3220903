using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Tracks which part of a source's log must not be compacted, because running copies still need it.</summary>
/// <remarks>A target that has fetched recently will ask for the entries that follow. If they were compacted, its copy
/// would have to restart, and the copy of a group that writes faster than it is copied would never finish.</remarks>
/// <param name="patience">How long a hold lasts if its target does not ask again.</param>
internal sealed class CopyHolds(TimeSpan patience)
{
    // There is at most one hold for each shard and move.
    private readonly Dictionary<(ShardId Shard, ConfigNumber Number), (LogIndex From, MonotonicTime Until)> holds = [];

    /// <summary>Updates the hold of a copy. Call it for each answer that is sent to a target.</summary>
    public void Answered(HandOffMessage answer, MonotonicTime now)
    {
        var key = (answer.Shard, answer.Number);
        switch (answer)
        {
            case PulledRows rows:
                Hold(key, rows.Since == LogIndex.Zero ? rows.At : rows.Since, now);
                break;
            case PulledChanges { Manifest: null } changes:
                Hold(key, changes.IsEnd ? changes.Until : changes.Since, now);
                break;
            case PulledChanges or CollectAnswer:
                holds.Remove(key);
                break;
            default:
                break;
        }
    }

    /// <summary>Drops the expired holds and lists the others.</summary>
    /// <returns>The indexes to pass to <c>RaftDriver.HoldLog</c>, in ascending order.</returns>
    public ImmutableArray<LogIndex> From(MonotonicTime now)
    {
        foreach (var (key, (_, until)) in holds)
        {
            if (until < now)
            {
                holds.Remove(key);
            }
        }

        return holds.Count == 0 ? [] : [.. holds.Values.Select(hold => hold.From).Distinct().Order()];
    }

    private void Hold((ShardId Shard, ConfigNumber Number) key, LogIndex from, MonotonicTime now) =>
        holds[key] = (from, new MonotonicTime(now.Milliseconds + (long)patience.TotalMilliseconds));
}
