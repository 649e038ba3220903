using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Transactions;

/// <summary>Tells a reader which keys transactions have locked in a snapshot of the store.</summary>
internal static class LockedKeys
{
    public static bool Contains(OwnedShard shard, Key key, IStoreSnapshot snapshot) =>
        snapshot.TryGet(StoreKeys.Value(shard.LockPrefix, key.Span), out _);

    /// <returns>The shard's time at which the key was locked, or null if it is not locked.</returns>
    public static LogTime? Since(OwnedShard shard, Key key, IStoreSnapshot snapshot) =>
        snapshot.TryGet(StoreKeys.Value(shard.LockPrefix, key.Span), out var holder)
            ? PartOf(shard, holder, snapshot).Time
            : null;

    /// <param name="holder">The lock row of a key, which contains the ID of the attempt that holds the lock.</param>
    public static PreparedPart PartOf(OwnedShard shard, ReadOnlyMemory<byte> holder, IStoreSnapshot snapshot)
    {
        var prepared = StoreKeys.OfKind(shard.LockPrefix, StoreKeys.PreparedKind);
        return snapshot.TryGet(StoreKeys.Transaction(prepared, new Guid(holder.Span, bigEndian: true)), out var row)
            ? TransactionRows.ReadPrepared(row)
            : throw new Raft.InvariantException("a locked key belongs to a prepared part");
    }

    /// <summary>What the prepared parts may do to the keys with a prefix, whichever branch is chosen. The keys must be
    /// those of a collection's values, which are only put and deleted.</summary>
    public static IEnumerable<(Guid Attempt, ValueChange Change)> WritesIn(
        OwnedShard shard, Key prefix, IStoreSnapshot snapshot)
    {
        var start = StoreKeys.Value(shard.LockPrefix, prefix.Span);
        return from locked in snapshot.Scan(start, StoreKeys.EndOf(start))
               let key = StoreKeys.KeyOf(locked.Key)
               from operation in PartOf(shard, locked.Value, snapshot).View.Operations
               where operation.Type.Access != Access.Read && operation.Key.Span.SequenceEqual(key.Span)
               let before = snapshot.TryGet(StoreKeys.Value(shard.ValuePrefix, key.Span), out var row)
                   ? ValueRow.ValueOf(row)
                   : default(ReadOnlyMemory<byte>?)
               let after = operation.Type.Has(OperandKinds.Value) ? operation.Value : default(ReadOnlyMemory<byte>?)
               select (new Guid(locked.Value.Span, bigEndian: true), new ValueChange(key, before, after));
    }

    /// <summary>Whether a key in the range has been locked since this time or earlier.</summary>
    /// <param name="time">The shard's time. Null stands for any.</param>
    public static bool AnyLockedBy(OwnedShard shard, KeyRange range, LogTime? time, IStoreSnapshot snapshot) =>
        snapshot.Scan(shard.LockPrefix, StoreKeys.EndOf(shard.LockPrefix)).Any(locked =>
            range.Contains(Key.Of(StoreKeys.KeyOf(locked.Key)))
            && !(PartOf(shard, locked.Value, snapshot).Time > time));

    /// <summary>Whether a locked key in the range has passed its expiry time. Its transaction may still renew
    /// it.</summary>
    /// <param name="time">The shard's time in the snapshot.</param>
    public static bool AnyExpired(OwnedShard shard, KeyRange range, LogTime time, IStoreSnapshot snapshot) =>
        snapshot.Scan(shard.LockPrefix, StoreKeys.EndOf(shard.LockPrefix))
            .Select(locked => Key.Of(StoreKeys.KeyOf(locked.Key)))
            .Any(key => range.Contains(key)
                && snapshot.TryGet(StoreKeys.Value(shard.ValuePrefix, key.Span), out var row)
                && ValueRow.ExpiryOf(row) <= time);

    /// <summary>Builds the reply that tells a reader to retry. The retry carries the reply's time as
    /// <see cref="RetriedRead.FoundLockedAt"/>.</summary>
    public static KeyLocked Refusal(OwnedShard shard, IStoreSnapshot snapshot) =>
        new() { ShardTime = GroupRecord.LoadLogTime(snapshot).After(shard.TimeOffset) };
}
