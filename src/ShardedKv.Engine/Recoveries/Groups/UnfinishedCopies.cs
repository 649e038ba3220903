using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Recoveries;

/// <summary>Turns the rows that an unfinished move has copied into a serving shard, when a recovery finds no complete
/// copy.</summary>
/// <remarks>A move never waits for a read-only node. That node's replica of the source may therefore have deleted the
/// shard while its replica of the target has only a part. Such a copy lacks the manifest, so the shard's revision and
/// time must be estimated from its rows.</remarks>
internal static class UnfinishedCopies
{
    private static readonly byte[] TransactionKinds =
        [StoreKeys.PreparedKind, StoreKeys.LockKind, StoreKeys.DecidedKind];

    /// <returns>Null if the shard is to start empty.</returns>
    public static ShardGeneration? Keep(ShardId shard, ResumeGroup resume, GroupState state, ApplyScope scope)
    {
        if (!resume.IncompleteShards.Contains(shard)
            || state.ShardGenerations.Of(shard).LastOrDefault(one => one.Copy is not null) is not { } copy)
        {
            return null;
        }

        // A key's lock may have been copied without its transaction, and the key would then stay locked for ever.
        copy.Transactions.Clear();
        foreach (var kind in TransactionKinds)
        {
            var prefix = StoreKeys.TransactionPrefix(kind, KeyspaceId.Default, shard, copy.Generation);
            foreach (var (key, _) in scope.Before.Scan(prefix, StoreKeys.EndOf(prefix)))
            {
                scope.Batch.Delete(key.ToArray());
            }
        }

        // The floor was chosen without these revisions, so it may be below them.
        var revision = new Revision(HighestRevision(copy, scope.Before).Value + resume.RevisionFloor.Value);
        copy.KeepUnfinished(revision, NewestTime(copy, scope.Before) ?? state.LogTime, state.LogTime);
        return copy;
    }

    private static Revision HighestRevision(ShardGeneration copy, CachingSnapshot store)
    {
        var highest = default(Revision);
        foreach (var (_, row) in store.Scan(copy.ValuePrefix, StoreKeys.EndOf(copy.ValuePrefix)))
        {
            highest = ValueRow.RevisionOf(row) is var revision && revision > highest ? revision : highest;
        }

        return highest;
    }

    /// <summary>Estimates the shard's time as the latest time at which one of its sessions was opened. Sessions are
    /// copied before values. Continuing from that time makes keys and locks expire late rather than early.</summary>
    private static LogTime? NewestTime(ShardGeneration copy, CachingSnapshot store)
    {
        var prefix = StoreKeys.SessionPrefix(KeyspaceId.Default, copy.Shard, copy.Generation);
        LogTime? newest = null;
        foreach (var (key, _) in store.Scan(prefix, StoreKeys.EndOf(prefix)))
        {
            var opened = StoreKeys.SessionOf(key.Span).OpenedAt;
            newest = newest > opened ? newest : opened;
        }

        return newest;
    }
}
