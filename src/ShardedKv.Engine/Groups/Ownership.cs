using System.Collections.Immutable;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Expiry;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>A shard that the group serves.</summary>
/// <param name="RecordKey">Of its record, in this generation.</param>
/// <param name="ValuePrefix">Of its values' stored keys, in this generation.</param>
/// <param name="Expiring">Its keys by the times at which they expire.</param>
/// <param name="ExpiringLocks">Its locks, the same way.</param>
/// <param name="ChangesPrefix">Of the rows that tell what has changed.</param>
/// <param name="LockPrefix">Of the rows that name the keys which transactions have locked.</param>
/// <param name="NamedLockPrefix">Of the locks that clients ask for by name.</param>
/// <param name="TimeOffset">As <see cref="ShardRecord.TimeOffset"/>.</param>
/// <param name="Newest">Says nothing in a view that a snapshot was asked for.</param>
internal sealed record OwnedShard(
    ShardId Shard, RoutingRange Range, byte[] RecordKey, byte[] ValuePrefix, ExpiryRows Expiring, ExpiryRows ExpiringLocks, byte[] ChangesPrefix, byte[] LockPrefix, byte[] NamedLockPrefix, long TimeOffset, NewestRevision Newest)
{
    public IndexOwner IndexOwner { get; private init; }

    public static OwnedShard Of(
        IndexOwner copy, RoutingRange range, long timeOffset, NewestRevision newest, ExpiryRows? expiring = null,
        ExpiryRows? expiringLocks = null)
    {
        var (shard, generation, _) = copy;
        return new(
            shard,
            range,
            StoreKeys.Shard(KeyspaceId.Default, shard, generation),
            StoreKeys.ValuePrefix(KeyspaceId.Default, shard, generation),
            expiring ?? ExpiryRows.Whole(StoreKeys.ExpiryPrefix(KeyspaceId.Default, shard, generation)),
            expiringLocks ?? ExpiryRows.Whole(StoreKeys.NamedLockTimePrefix(KeyspaceId.Default, shard, generation)),
            StoreKeys.ChangesPrefix(KeyspaceId.Default, shard, generation),
            StoreKeys.TransactionPrefix(StoreKeys.LockKind, KeyspaceId.Default, shard, generation),
            StoreKeys.NamedLockPrefix(KeyspaceId.Default, shard, generation),
            timeOffset,
            newest)
        { IndexOwner = copy };
    }
}

/// <summary>Which shards a group serves, as an immutable view for readers on any thread.</summary>
/// <param name="Since">The view is that of every store position from this one up to the next view's.</param>
/// <param name="Shards">Sorted by range. What is staged or frozen is not among them: whoever asks for it is sent away.</param>
internal sealed record Ownership(LogIndex Since, ConfigNumber Number, StoreLimits Limits, ImmutableArray<OwnedShard> Shards)
{
    public static Ownership Load(GroupId group, IStoreSnapshot snapshot)
    {
        var applied = GroupRecord.Load(group, snapshot);
        var isRolledBack = GroupRecord.LoadRecovery(snapshot).IsRolledBack;
        var shards = ShardGenerations.Records(snapshot)
            .Where(stored => stored.Record.State == ShardState.Serving && !isRolledBack)
            .Select(stored => OwnedShard.Of(
                new(stored.Shard, stored.Record.Generation, stored.Record.Restarts),
                stored.Record.Range,
                stored.Record.TimeOffset,
                new NewestRevision()));
        return new Ownership(
            snapshot.Applied.Index, applied.Configuration.Number, applied.Limits, [.. shards.OrderBy(shard => shard.Range.First)]);
    }

    /// <returns>The shard that has exactly this range; null when it is not served here.</returns>
    public OwnedShard? ShardOf(RoutingRange? range)
    {
        var place = range is { } wanted ? Find(new RoutingKey((uint)wanted.First)) : -1;
        return place >= 0 && Shards[place].Range == range ? Shards[place] : null;
    }

    /// <returns>The place in <see cref="Shards"/> of the shard that serves the key; -1 when none does here.</returns>
    public int Find(RoutingKey key)
    {
        var low = 0;
        var high = Shards.Length - 1;
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            var shard = Shards[middle];
            if (key.Value < shard.Range.First)
            {
                high = middle - 1;
            }
            else if (key.Value >= shard.Range.End)
            {
                low = middle + 1;
            }
            else
            {
                return middle;
            }
        }

        return -1;
    }
}
