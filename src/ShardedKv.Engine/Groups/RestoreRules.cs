using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Groups;

/// <summary>Applies the parts of a restore, each of which carries rows of a backup, to a shard.</summary>
/// <remarks>
/// <para>A restore can begin only in a shard that was never written to, unless it may overwrite. The shard's revision
/// rises at once to at least that of every row in the backup. Later writes are thus recognized by their higher
/// revisions, and the restore does not overwrite them.</para>
/// <para>A part is applied only if the shard has received exactly the rows before it, so a repeated part changes
/// nothing. The reply says how many rows the shard has received, which lets an interrupted restore resume.</para>
/// <para>Each part takes a new revision of the shard, although its rows keep their older ones. Otherwise replicas
/// before and after the part would seem equally recent, and a session could see the rows at one replica and miss them
/// at the next.</para>
/// <para>A shard that receives rows from several former shards can have rows with equal revisions. The revisions of
/// each key still rise, which is all that conditions rely on.</para>
/// </remarks>
internal static class RestoreRules
{
    /// <param name="time">The shard's time.</param>
    public static KvReply Apply(
        Restore restore, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (Validate(restore, limits) is { } fault)
        {
            return Rejections.Of(fault);
        }

        var mark = shard.Restored;
        if (mark?.Id != restore.Id)
        {
            var isLate = scope.Level >= FeatureLevels.Lookups && restore.Follows is { } seen
                && seen != (mark?.Id ?? default);
            if (restore.After != 0 || isLate)
            {
                // Another restore has begun since, or this is not the shard that received the earlier rows.
                return new Restored(0);
            }

            if (shard.Revision.Value != 0 && !restore.Overwrite)
            {
                return Rejections.Of(RejectReason.ShardWritten);
            }

            mark = new RestoreMark(
                restore.Id, shard.Revision < restore.Floor ? restore.Floor : shard.Revision, Rows: 0, Parts: 0);
            shard.RecordRestore(mark);
        }

        if (restore.After == mark.Rows && !restore.Packed.IsEmpty)
        {
            Put(restore, mark, shard, time, scope);
            mark = mark with { Rows = mark.Rows + restore.Packed.Count, Parts = mark.Parts + 1 };
            shard.RecordRestore(mark);
            shard.AllocateRevision();
            if (restore.HasEntities)
            {
                shard.RecordRewind(scope);
            }
        }

        return new Restored(mark.Rows);
    }

    private static void Put(Restore restore, RestoreMark mark, ShardGeneration shard, LogTime time, ApplyScope scope)
    {
        if (SortedRun.OfRestore(shard.ValuePrefix, restore.Packed, time) is { } run && shard.TryWriteRun(run, scope))
        {
            return;
        }

        foreach (var row in restore.Rows)
        {
            var stored = StoreKeys.Value(shard.ValuePrefix, row.Key.Span);
            if (!scope.TryGet(stored, out var there) || ValueRow.RevisionOf(there) <= mark.Base)
            {
                LogTime? expiry = row.ExpiresIn is null ? null : time.After(row.ExpiryMilliseconds);
                shard.WriteRow(stored, ValueRow.Write(row.Revision, row.Value.Span, default, expiry), scope);
            }
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static RejectReason? Validate(Restore restore, StoreLimits limits)
    {
        var rows = restore.Packed;
        for (var place = 0; place < rows.Count; place++)
        {
            ref readonly var row = ref rows[place];
            if (row.KeyLength > limits.KeyBytesMax)
            {
                return RejectReason.KeyBounds;
            }

            if (row.ValueLength > limits.ValueBytesMax)
            {
                return RejectReason.ValueBounds;
            }

            if (row.Number > restore.Floor.Value
                || !restore.Range.Contains(RoutingKey.Of(rows.KeyAt(place), limits.Hashing)))
            {
                return RejectReason.Malformed;
            }
        }

        return null;
    }
}
