using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.HandOff;

/// <summary>Applies the commands that write copied rows into a generation that is not served yet, or delete them
/// again.</summary>
/// <remarks>A piece is accepted only if the copy's cursor is exactly the one for which the piece was requested. One log
/// entry may write or delete a generation's rows only once, because the range deletions and the writes of one batch are
/// unordered. The methods return null for success.</remarks>
internal static class Staging
{
    public static HandOffRefusal? Stage(Stage stage, GroupState state, ApplyScope scope)
    {
        if (!AreRowsOfShard(stage.Packed)
            || (stage.SessionsFrom is { } from && !StoreKeys.IsSessionBound(from.Span)))
        {
            return HandOffRefusal.Malformed;
        }

        var generation = state.ShardGenerations.Find(stage.Shard, stage.Number);
        if (generation is null && CreateAnnouncedGeneration(stage, state, out generation) is { } refusal)
        {
            return refusal;
        }

        if (generation!.State != ShardState.Staging)
        {
            return HandOffRefusal.Gone;
        }

        if (generation.HasStagedChanges)
        {
            return HandOffRefusal.NotReady;
        }

        if (!Equals(generation.Copy, stage.Expected))
        {
            return HandOffRefusal.CursorMoved;
        }

        Write(stage, generation, scope);
        generation.RecordStaging(WithOwnKey(stage.Next));
        state.ShardGenerations.Touch(generation);
        state.HandOffsChanged();
        return null;
    }

    public static HandOffRefusal? StageAgain(StageAgain again, GroupState state, ApplyScope scope)
    {
        if (state.ShardGenerations.Find(again.Shard, again.Number) is not { State: ShardState.Staging } generation)
        {
            return HandOffRefusal.Gone;
        }

        if (generation.HasStagedChanges)
        {
            return HandOffRefusal.NotReady;
        }

        if (!Equals(generation.Copy, again.Expected))
        {
            return HandOffRefusal.CursorMoved;
        }

        state.ShardGenerations.DeleteRows(generation, scope.Batch);
        if (IndexSweep.HasRows(scope))
        {
            generation.DisownIndexRows();
        }

        generation.RecordStaging(null);
        state.ShardGenerations.Touch(generation);
        state.HandOffsChanged();
        return null;
    }

    /// <summary>Creates the generation for the first rows of a shard whose move is only announced. The next
    /// configuration decides whether that generation is kept.</summary>
    private static HandOffRefusal? CreateAnnouncedGeneration(
        Stage stage, GroupState state, out ShardGeneration? generation)
    {
        generation = null;
        var current = state.Configuration;
        if (stage.Number != current.Number.Next() || current.Number.Value == 0 || stage.Expected is not null)
        {
            return stage.Number > current.Number ? HandOffRefusal.NotReady : HandOffRefusal.Gone;
        }

        if (current.Shards.FirstOrDefault(shard => shard.Shard == stage.Shard) is not { } assignment
            || assignment.Group == state.Group)
        {
            return HandOffRefusal.Malformed;
        }

        if (state.ShardGenerations.Of(stage.Shard).Count() >= HandOffBounds.TenuresMax)
        {
            return HandOffRefusal.NotReady;
        }

        generation = state.ShardGenerations.Add(
            stage.Shard,
            new ShardRecord(ShardState.Staging, stage.Number, assignment.Range, default) { From = assignment.Group });
        return null;
    }

    private static void Write(Stage stage, ShardGeneration generation, ApplyScope scope)
    {
        var prefix = StoreKeys.ShardPrefix(KeyspaceId.Default, generation.Shard, generation.Generation);
        var answers = generation.Answers(scope);
        if (stage.SessionsFrom is { } from)
        {
            // The source drops its oldest sessions without logging that, so delete all before the oldest that it has.
            var first = StoreKeys.SessionPrefix(KeyspaceId.Default, generation.Shard, generation.Generation);
            var isEnd = from.Span.SequenceEqual(StoreKeys.SessionsEnd);
            var end = isEnd ? StoreKeys.AnswerPrefix(first) : StoreKeys.Join(prefix, from.Span);
            foreach (var (key, _) in scope.Before.Scan(first, end))
            {
                scope.Batch.Delete(key.ToArray());
            }

            SessionKey? oldest = isEnd ? null : StoreKeys.SessionOf(from.Span);
            foreach (var key in answers.From(null).TakeWhile(key => !(oldest?.CompareTo(key) <= 0)))
            {
                answers.Delete(key);
            }
        }

        var packed = stage.Packed;
        var (start, count) = stage.Expected is { Phase: CopyPhase.Changes } ? default : FindValues(packed);
        var isRun = count > 0
            && generation.TryWriteRun(SortedRun.OfMove(generation.ValuePrefix, packed.Slice(start, count)), scope);
        var rows = isRun
            ? packed.Slice(0, start).Unpack<StagedRow>()
                .AddRange(packed.Slice(start + count, packed.Count - start - count).Unpack<StagedRow>())
            : stage.Rows;
        foreach (var row in rows)
        {
            var key = StoreKeys.Join(prefix, row.Key.Span);
            if (StoreKeys.IsValue(key))
            {
                generation.WriteRow(key, row.Value?.ToArray(), scope);
                continue;
            }

            var expiring = StoreKeys.IsNamedLock(key) ? generation.Locks : null;
            switch (row.Value)
            {
                case { } value when StoreKeys.IsAnswer(key):
                    answers.Put(StoreKeys.SessionOf(key), value.ToArray());
                    break;
                case null when StoreKeys.IsAnswer(key):
                    answers.Delete(StoreKeys.SessionOf(key));
                    break;

                // The value is copied, because a slice would keep the whole log entry in memory.
                case { } value when expiring is not null:
                    expiring.Put(key, value.ToArray(), scope);
                    break;
                case { } value:
                    scope.Batch.Put(key, value.ToArray());
                    break;
                case null when expiring is not null:
                    expiring.Delete(key, scope);
                    break;
                default:
                    scope.Batch.Delete(key);
                    break;
            }
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool AreRowsOfShard(PackedRows rows)
    {
        for (var place = 0; place < rows.Count; place++)
        {
            if (!StoreKeys.IsRowOfShard(rows.KeyAt(place)))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Finds the values of a piece, which are next to each other because its rows are in key order.</summary>
    /// <returns>None if the piece deletes a value.</returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static (int Start, int Count) FindValues(PackedRows rows)
    {
        var (start, count) = (0, 0);
        for (var place = 0; place < rows.Count; place++)
        {
            if (!StoreKeys.IsValueRow(rows.KeyAt(place)))
            {
                start += count == 0 ? 1 : 0;
            }
            else if (rows[place].Number != 0)
            {
                return default;
            }
            else
            {
                count++;
            }
        }

        return (start, count);
    }

    /// <summary>Copies the cursor's key, so that the cursor does not keep the log entry in memory.</summary>
    private static CopyCursor WithOwnKey(CopyCursor cursor) => cursor with { After = cursor.After.ToArray() };
}
