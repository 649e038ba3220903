using ShardedKv.Core.Collections;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Collections;

/// <summary>Answers <see cref="CheckReads"/> from one snapshot of a group's store.</summary>
internal static class ReadCheck
{
    /// <summary>A check that would compare more pairs of a change and a read counts as failed.</summary>
    private const int ComparisonsMax = 2_000_000;

    public static bool Holds(CheckReads check, ListedShard[] shards, IStoreSnapshot snapshot)
    {
        var (reads, values, comparisons) = (check.Reads, check.Reads.Keys.Value([]), 0L);
        foreach (var shard in shards)
        {
            var since = reads.Since.Of(shard.Owned.Shard);
            if (since > shard.Revision || shard.Owned.Recent?.After(since, values.Span) is not { } changes)
            {
                return false;
            }

            // Another transaction's prepared writes may be committed already, or may be before this one is.
            changes.AddRange(
                from write in shard.HasLocks ? LockedKeys.WritesIn(shard.Owned, values, snapshot) : []
                where write.Attempt != check.Attempt
                select write.Change);
            if ((comparisons += changes.Count * reads.Ranges.Length) > ComparisonsMax
                || changes.Exists(change => Changes(reads, change, values.Span.Length)))
            {
                return false;
            }
        }

        return true;
    }

    private static bool Changes(CollectionReads reads, ValueChange change, int idAt)
    {
        try
        {
            var (before, after) = (StoredValue.Decode(change.Before), StoredValue.Decode(change.After));
            return reads.Ranges.Any(range => range.IsChangedBy(change.Key.Span[idAt..], before, after));
        }
        catch (CoreFormatException)
        {
            // Nothing is known about a damaged value.
            return true;
        }
    }
}
