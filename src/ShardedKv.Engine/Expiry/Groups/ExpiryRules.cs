using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Expiry;

/// <summary>Decides whether a key with a TTL still exists, for reads and for writes.</summary>
/// <remarks>
/// Expiry uses the shard's own time, which advances with the log and moves with the shard
/// (<see cref="ShardGeneration.TimeAt"/>). The log decides when a key expires, not a clock, so no key expires early,
/// whichever replica leads. From the first entry whose time reaches the expiry time, no request finds the key. Deleting
/// its row takes a revision. That happens through <see cref="RemoveExpired"/>, which the leader proposes within a tick,
/// or just before the next write of the key.
/// <para>Until the row is deleted, two replicas at the same revision can disagree on whether the key exists. A reply
/// that reports the key as expired therefore carries the next revision. Any replica that has that revision has also
/// reached the expiry time.</para>
/// <para>If the key has expired by the replica's clock but not yet by the log, the read gets <see cref="Busy"/> and is
/// retried some milliseconds later. Another leader's clock may be behind, and would show the key again. Only an
/// eventual read, which promises no order, is answered by the clock.</para>
/// </remarks>
internal static class ExpiryRules
{
    private static readonly TimeSpan UntilLogged = TimeSpan.FromMilliseconds(10);

    /// <summary>Answers a read of a row that has an expiry time.</summary>
    /// <param name="logged">The shard's time in the state from which the row was read.</param>
    /// <param name="now">The shard's time by the replica's clock.</param>
    /// <param name="revision">The shard's revision in that state.</param>
    public static KvReply Read(
        ReadOnlyMemory<byte> row, ReadTier tier, LogTime logged, LogTime now, ShardId shard, Revision revision)
    {
        var expiry = ValueRow.ExpiryOf(row)!.Value;
        if (expiry <= logged)
        {
            return new NotFound { Mark = KvReply.MarkOf(shard, revision.Next()) };
        }

        if (expiry <= now)
        {
            return tier is ReadTier.EventualTier ? new NotFound() : new Busy(UntilLogged);
        }

        return Present(row, LogTime.Max(logged, now), shard, revision);
    }

    /// <summary>
    /// Builds the reply for a key that counts as present. While a transaction has locked the key, its expiry time may
    /// already have passed.
    /// </summary>
    /// <param name="now">The shard's time.</param>
    public static Found Present(ReadOnlyMemory<byte> row, LogTime now, ShardId shard, Revision revision)
    {
        var left = ValueRow.ExpiryOf(row)!.Value.UnixMilliseconds - now.UnixMilliseconds;
        return new Found(ValueRow.ValueOf(row), ValueRow.RevisionOf(row))
        {
            ExpiresIn = TimeSpan.FromMilliseconds(Math.Max(left, 1)),
            Mark = KvReply.MarkOf(shard, revision),
        };
    }

    /// <summary>Deletes a key's row if it has expired. Every write calls this before it reads its key.</summary>
    /// <param name="stored">The row's key in the store.</param>
    /// <param name="time">The shard's time.</param>
    /// <returns>True if the row was deleted.</returns>
    public static bool Remove(byte[] stored, ShardGeneration shard, LogTime time, ApplyScope scope)
    {
        if (!(shard.Values.First <= time) || !scope.TryGet(stored, out var row) || !(ValueRow.ExpiryOf(row) <= time))
        {
            return false;
        }

        // A transaction that found the key present when it prepared must find it present when it is applied.
        if (shard.Transactions.PinnedAt(StoreKeys.KeyOf(stored).Span) < ValueRow.ExpiryOf(row))
        {
            return false;
        }

        shard.Delete(stored, ChangeKind.Expired, scope);
        return true;
    }

    public static ExpiredRemoved Apply(RemoveExpired command, GroupState state, ApplyScope scope)
    {
        var removed = ImmutableArray.CreateBuilder<Key>();
        var passed = ImmutableArray.CreateBuilder<ShardId>();
        foreach (var key in command.Keys)
        {
            if (state.Ownership.Find(RoutingKey.Of(key.Span, state.Limits.Hashing)) is var place and >= 0
                && RemoveValue(key, state.Serving[place], state, scope))
            {
                removed.Add(key);
            }

            // Any shard can have a row for this lock, because a shard remembers the fencing tokens it has seen.
            foreach (var shard in state.Serving)
            {
                var before = shard.Revision;
                if (LockRules.ExpireIfDue(key.Memory, shard, shard.TimeAt(state.LogTime), scope))
                {
                    state.ShardGenerations.Touch(shard);
                    passed.AddRange(Enumerable.Repeat(shard.Shard, (int)(shard.Revision.Value - before.Value)));
                }
            }
        }

        return new ExpiredRemoved(removed.ToImmutable()) { PassedLocks = passed.ToImmutable() };
    }

    private static bool RemoveValue(Key key, ShardGeneration shard, GroupState state, ApplyScope scope)
    {
        // A prepared transaction that has locked the key may rely on its presence.
        if (shard.Transactions.IsLocked(key.Span)
            || !Remove(StoreKeys.Value(shard.ValuePrefix, key.Span), shard, shard.TimeAt(state.LogTime), scope))
        {
            return false;
        }

        state.ShardGenerations.Touch(shard);
        return true;
    }

    /// <summary>
    /// Lists expired keys and locks of these shards, up to the limits of one <see cref="RemoveExpired"/> command. The
    /// keys of each shard come oldest first.
    /// </summary>
    /// <param name="now">The group's log time.</param>
    public static ImmutableArray<Key> Find(
        ImmutableArray<OwnedShard> shards, LogTime now, int keysMax, IStoreSnapshot snapshot)
    {
        var keys = ImmutableArray.CreateBuilder<Key>();
        var bytes = 0;
        foreach (var shard in shards)
        {
            var time = now.After(shard.TimeOffset);

            // Naming a locked key would remove nothing, and the leader would log the same command again at once.
            var values = shard.Expiring.ExpiredBy(time, snapshot)
                .Where(key => !LockedKeys.Contains(shard, key, snapshot));
            foreach (var key in values.Concat(shard.ExpiringLocks.ExpiredBy(time, snapshot)))
            {
                bytes += key.Memory.Length;
                if (keys.Count > 0
                    && (keys.Count >= keysMax || keys.Count == RemoveExpired.KeysMax
                        || bytes > RemoveExpired.KeyBytesMax))
                {
                    return keys.ToImmutable();
                }

                keys.Add(key);
            }
        }

        return keys.ToImmutable();
    }
}
