using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Recoveries;

/// <summary>Makes a shard of the rows that an unfinished move has copied.</summary>
/// <remarks>No move waits for a read-only node. So that node's replica of the source may have deleted the shard while
/// its replica of the target has only a part. The copy lacks the manifest, which has the shard's revision and time.
/// </remarks>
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

        // A locked key may have come without its transaction, and would then stay locked for ever.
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

    private static Revision HighestRevision(ShardGeneration copy, ReadRows store)
    {
        var highest = default(Revision);
        foreach (var (_, row) in store.Scan(copy.ValuePrefix, StoreKeys.EndOf(copy.ValuePrefix)))
        {
            highest = ValueRow.RevisionOf(row) is var revision && revision > highest ? revision : highest;
        }

        return highest;
    }

    /// <summary>Sessions are copied before values, and are sorted by the shard's time at which they were opened. Going
    /// on from the last of those times lets keys and locks expire late rather than early.</summary>
    private static LogTime? NewestTime(ShardGeneration copy, ReadRows store)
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
