using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Expiry;

/// <summary>When a key that expires is there, for readers and writers.</summary>
/// <remarks>
/// Its time is its shard's own, which goes forward with the log and along with the shard (<see cref="ShardGeneration.TimeAt"/>): never early, whoever leads. The log says when
/// a key is over, and no clock. From the first entry on whose time has come to the key's, nobody finds it in this state or a later one. Its row goes with a revision of its
/// own: by <see cref="RemoveExpired"/>, which the leader logs within a tick, or just before the next write of the key.
/// <para>In between, replicas at one revision can differ in whether the key is there. So who is told that it is gone is told the revision after it, too: whoever has that
/// revision has that time.</para>
/// <para>Where a clock says that the time has come and the log does not yet, nobody is told either: another leader's clock may be later, and would show the key again. The reader
/// asks again, some milliseconds later. Only an eventual read, which promises no order, is answered by that clock.</para>
/// </remarks>
internal static class ExpiryRules
{
    private static readonly TimeSpan UntilLogged = TimeSpan.FromMilliseconds(10);

    /// <param name="logged">The shard's time in the state that the row is of.</param>
    /// <param name="now">The shard's time by the replica's clock.</param>
    /// <param name="revision">The shard's in that state.</param>
    public static KvReply Read(ReadOnlyMemory<byte> row, ReadTier tier, LogTime logged, LogTime now, ShardId shard, Revision revision)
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

    /// <summary>A key that has not expired. While a transaction has locked it, its time may have passed.</summary>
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

    /// <summary>Before a write looks at its key.</summary>
    /// <param name="stored">The key of its row.</param>
    /// <param name="time">The shard's.</param>
    /// <returns>True: its time had passed, and the row is gone.</returns>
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
            if (state.Ownership.Find(RoutingKey.Of(key.Span, state.Limits.Hashing)) is var place and >= 0 && RemoveValue(key, state.Serving[place], state, scope))
            {
                removed.Add(key);
            }

            // A lock that was only heard of lies in whichever shard has heard of it.
            foreach (var shard in state.Serving)
            {
                var before = shard.Revision;
                if (LockRules.Settle(key.Memory, shard, shard.TimeAt(state.LogTime), scope))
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
        // A transaction that has found it there may count on it.
        if (shard.Transactions.IsLocked(key.Span) || !Remove(StoreKeys.Value(shard.ValuePrefix, key.Span), shard, shard.TimeAt(state.LogTime), scope))
        {
            return false;
        }

        state.ShardGenerations.Touch(shard);
        return true;
    }

    /// <summary>Keys and locks of these shards that are over, the oldest of each shard first; as many as one command takes.</summary>
    /// <param name="now">The group's log time.</param>
    public static ImmutableArray<Key> Find(ImmutableArray<OwnedShard> shards, LogTime now, int keysMax, IStoreSnapshot snapshot)
    {
        var keys = ImmutableArray.CreateBuilder<Key>();
        var bytes = 0;
        foreach (var shard in shards)
        {
            var time = now.After(shard.TimeOffset);

            // Naming a locked key would remove nothing, and the leader would log the same command again at once.
            var values = shard.Expiring.Over(time, snapshot).Where(key => !LockedKeys.Contains(shard, key, snapshot));
            foreach (var key in values.Concat(shard.ExpiringLocks.Over(time, snapshot)))
            {
                bytes += key.Memory.Length;
                if (keys.Count > 0 && (keys.Count >= keysMax || keys.Count == RemoveExpired.KeysMax || bytes > RemoveExpired.KeyBytesMax))
                {
                    return keys.ToImmutable();
                }

                keys.Add(key);
            }
        }

        return keys.ToImmutable();
    }
}
