using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>Describes a shard that the group serves, with the store keys and prefixes of its current
/// generation.</summary>
/// <param name="RecordKey">The store key of the shard's record.</param>
/// <param name="ValuePrefix">The prefix of the rows that hold values.</param>
/// <param name="Expiring">The index of the shard's keys by expiry time.</param>
/// <param name="ExpiringLocks">The index of the shard's named locks by expiry time.</param>
/// <param name="ChangesPrefix">The prefix of the change history for watches.</param>
/// <param name="LockPrefix">The prefix of the rows that mark keys as locked by transactions.</param>
/// <param name="NamedLockPrefix">The prefix of the locks that clients acquire by name.</param>
/// <param name="TimeOffset">See <see cref="ShardRecord.TimeOffset"/>.</param>
/// <param name="Newest">The cached revision. It is empty in a view that was loaded from a snapshot.</param>
internal sealed record OwnedShard(
    ShardId Shard, RoutingRange Range, byte[] RecordKey, byte[] ValuePrefix, ExpiryRows Expiring,
    ExpiryRows ExpiringLocks, byte[] ChangesPrefix, byte[] LockPrefix, byte[] NamedLockPrefix, long TimeOffset,
    NewestRevision Newest)
{
    public IndexOwner IndexOwner { get; private init; }

    /// <summary>Null in a view that was loaded from a snapshot.</summary>
    public RecentValues? Recent { get; init; }

    /// <inheritdoc cref="Recent"/>
    public RecentDeletions? Deletions { get; init; }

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

/// <summary>An immutable view of the shards that a group serves, for readers on any thread.</summary>
/// <param name="Since">The log index from which this view is valid. It stays valid until the index of the next
/// view.</param>
/// <param name="Shards">The served shards, sorted by range. Staging and frozen shards are left out, so requests for
/// them get <c>WrongShard</c>.</param>
internal sealed record Ownership(
    LogIndex Since, ConfigNumber Number, StoreLimits Limits, ImmutableArray<OwnedShard> Shards)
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
            snapshot.Applied.Index, applied.Configuration.Number, applied.Limits,
            [.. shards.OrderBy(shard => shard.Range.First)]);
    }

    /// <returns>The shard that has exactly this range, or null if the group does not serve it.</returns>
    public OwnedShard? ShardOf(RoutingRange? range)
    {
        var place = range is { } wanted ? Find(new RoutingKey((uint)wanted.First)) : -1;
        return place >= 0 && Shards[place].Range == range ? Shards[place] : null;
    }

    /// <returns>The index in <see cref="Shards"/> of the shard that contains the key, or -1 if the group does not serve
    /// that shard.</returns>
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
