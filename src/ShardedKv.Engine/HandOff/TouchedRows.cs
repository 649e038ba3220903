using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Finds the rows of a served shard that some entries of its group's log may have changed.</summary>
/// <remarks>Naming too many rows is harmless, but missing one would lose a write in a hand-off. Expired sessions are
/// not included. They expire oldest first, so the oldest remaining session tells the target which ones to
/// delete.</remarks>
internal static class TouchedRows
{
    /// <returns>The sorted keys, in the form of <see cref="StagedRow.Key"/>.</returns>
    public static SortedSet<byte[]> Of(
        IEnumerable<Entry> entries, ShardId shard, RoutingRange range, KeyHashing hashing)
    {
        var touched = new SortedSet<byte[]>(StoreKeyComparer.Instance);
        foreach (var entry in entries.Where(entry => entry.Kind == EntryKind.Normal))
        {
            var batch = EntryBatchCodec.Decode(entry.Payload);
            foreach (var bytes in batch.Commands)
            {
                if (GroupCommand.TryRead(bytes, batch.FeatureLevel, out var command))
                {
                    Add(command, batch.FeatureLevel, shard, range, hashing, touched);
                }
            }
        }

        return touched;
    }

    private static void AddKeys(
        in RequestView request, RoutingRange range, KeyHashing hashing, SortedSet<byte[]> touched)
    {
        foreach (var key in LoggedFootprint.KeysOf(request))
        {
            if (range.Contains(RoutingKey.Of(key.Span, hashing)))
            {
                touched.Add(StoreKeys.ValueRowOf(key.Span));
            }
        }
    }

    private static void AddLocks(in RequestView request, SortedSet<byte[]> touched)
    {
        if (request.Type.Subject == Subject.Lock)
        {
            touched.Add(StoreKeys.NamedLockRowOf(request.Key.Span));
        }

        if (request.Holding is { } holding)
        {
            touched.Add(StoreKeys.NamedLockRowOf(holding.Lock.Span));
        }
    }

    private static void AddTransaction(in RequestView request, SortedSet<byte[]> touched)
    {
        if (request.Step is not { } step)
        {
            return;
        }

        touched.Add(StoreKeys.TransactionRow(StoreKeys.PreparedKind, step.Transaction));
        touched.Add(StoreKeys.TransactionRow(StoreKeys.DecidedKind, step.Transaction));
        foreach (var key in step.Kind == StepKind.Resolve ? [.. step.Keys] : step.PartKeys)
        {
            touched.Add(StoreKeys.ValueRowOf(key.Span));
            touched.Add(StoreKeys.LockRow(key.Span));
        }
    }

    private static void Add(
        in GroupCommand command, int level, ShardId shard, RoutingRange range, KeyHashing hashing,
        SortedSet<byte[]> touched)
    {
        if (command.Kind == GroupCommandKind.Write)
        {
            var key = command.Write.Request.Key.Span;
            if (range.Contains(RoutingKey.Of(key, hashing)))
            {
                touched.Add(StoreKeys.SessionRow(command.Write.Session));
                touched.Add(StoreKeys.ValueRowOf(key));
                if (command.Write is { Digest: not null, Name: null } && level >= FeatureLevels.AnswersOnDisk)
                {
                    touched.Add(StoreKeys.AnswerRow(command.Write.Session));
                }

                AddLocks(command.Write.Request, touched);
                AddKeys(command.Write.Request, range, hashing, touched);
                AddTransaction(command.Write.Request, touched);
            }
            else if (command.Write.Request.Step is { Joined.Count: > 0 })
            {
                // No other request has an effect outside the shard of its first key.
                AddKeys(command.Write.Request, range, hashing, touched);
            }
        }
        else if (command.Kind == GroupCommandKind.Restore && command.Restore.Shard == shard)
        {
            foreach (var row in command.Restore.Rows)
            {
                touched.Add(StoreKeys.ValueRowOf(row.Key.Span));
            }
        }
        else if (command.Kind == GroupCommandKind.RemoveExpired)
        {
            foreach (var key in command.Expired!.Keys)
            {
                touched.Add(StoreKeys.ValueRowOf(key.Span));

                // Any shard that has heard of a lock may have a row for it, so the key's range is not checked.
                touched.Add(StoreKeys.NamedLockRowOf(key.Span));
            }
        }
    }
}
