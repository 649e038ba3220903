using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Groups;

/// <summary>What a shard does with rows of a backup.
/// <list type="bullet">
/// <item>A restore begins in a shard that was never written to, or that it may overwrite. The shard's revision rises at once above all
/// that the restore brings: what is written from then on is told by its revision, and stays.</item>
/// <item>A part is taken when the shard has exactly the rows before it. One that comes again changes nothing; the answer says how
/// many rows are there, so that a restore that was broken off goes on from that place.</item>
/// <item>Each part is a revision of the shard. The rows' own are older; without one of its own, replicas before and after the part would pass for
/// equally new, and a session could see the part's rows at one and not at the next.</item>
/// </list></summary>
/// <remarks>A shard that takes rows of several former shards has rows with equal revisions. Those of one key still rise, which is all that a condition asks
/// about.</remarks>
internal static class RestoreRules
{
    /// <param name="time">The shard's.</param>
    public static KvReply Apply(Restore restore, ShardGeneration shard, LogTime time, StoreLimits limits, ApplyScope scope)
    {
        if (Fault(restore, limits) is { } fault)
        {
            return Rejections.Of(fault);
        }

        var mark = shard.Restored;
        if (mark?.Id != restore.Id)
        {
            if (restore.After != 0)
            {
                // Another restore has begun since, or the shard is not the one that took the rows before.
                return new Restored(0);
            }

            if (shard.Revision.Value != 0 && !restore.Overwrite)
            {
                return Rejections.Of(RejectReason.ShardWritten);
            }

            mark = new RestoreMark(restore.Id, shard.Revision < restore.Floor ? restore.Floor : shard.Revision, Rows: 0, Parts: 0);
            shard.Take(mark);
        }

        if (restore.After == mark.Rows && !restore.Rows.IsEmpty)
        {
            Put(restore, mark, shard, time, scope);
            mark = mark with { Rows = mark.Rows + restore.Rows.Length, Parts = mark.Parts + 1 };
            shard.Take(mark);
            shard.TakeRevision();
        }

        return new Restored(mark.Rows);
    }

    private static void Put(Restore restore, RestoreMark mark, ShardGeneration shard, LogTime time, ApplyScope scope)
    {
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

    private static RejectReason? Fault(Restore restore, StoreLimits limits)
    {
        foreach (var row in restore.Rows)
        {
            if (row.Key.Memory.Length > limits.KeyBytesMax)
            {
                return RejectReason.KeyBounds;
            }

            if (row.Value.Length > limits.ValueBytesMax)
            {
                return RejectReason.ValueBounds;
            }

            if (row.Revision > restore.Floor || !restore.Range.Contains(RoutingKey.Of(row.Key.Span, limits.Hashing)))
            {
                return RejectReason.Malformed;
            }
        }

        return null;
    }
}
