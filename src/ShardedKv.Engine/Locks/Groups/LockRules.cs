using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Locks;

/// <summary>Decides who holds a named lock, and whether a request's fencing token is stale.</summary>
/// <remarks>
/// A lock is stored in the shard of its name. Each grant takes a revision of that shard, and that revision is the
/// fencing token. Tokens therefore always increase, even if the shard moves or the lock's row is deleted in between.
/// Locks expire in the shard's time, as keys do (<see cref="ExpiryRules"/>). Waiters get the lock in order of arrival.
/// <para>Other shards know a lock only from requests that carry its token, and reject lower tokens from then on. They
/// remember a token for up to a day, which is the longest time that a request may take.</para>
/// <para>The methods that take an <see cref="ApplyScope"/> run on every replica while it applies a log entry, so they
/// must be deterministic. <see cref="Read"/> changes nothing.</para>
/// </remarks>
internal static class LockRules
{
    /// <summary>How long a shard remembers the token of a lock that belongs to another shard.</summary>
    private static readonly TimeSpan ForeignTokenLifetime = TimeSpan.FromDays(1);

    /// <summary>Applies a request that acquires, renews, releases, revokes or breaks a lock.</summary>
    /// <param name="time">The shard's time.</param>
    public static StoredReply Apply(in RequestView request, ShardGeneration shard, LogTime time, ApplyScope scope)
    {
        var stored = StoreKeys.Value(shard.LocksPrefix, request.Key.Span);
        var row = LoadCurrent(stored, shard, time, scope);
        if (request.Kind is RequestKind.RevokeLock or RequestKind.BreakLock)
        {
            return Break(request, row, stored, shard, time, scope);
        }

        var holder = LockCodec.ReadHolder(request.Value);
        var note = request.Label is { } label ? new LockNote(label, time) : null;
        var place = row?.Waiters.FindIndex(waiter => waiter.Holder == holder) ?? -1;
        var lasts = TimeSpan.FromMilliseconds(request.ExpiresAfter);
        switch (request.Kind)
        {
            case RequestKind.AcquireLock or RequestKind.TryLock or RequestKind.RenewLock
                when row?.Holder == holder && !row.IsRevoked:
                return Held(Keep(row with { Due = time.After(request.ExpiresAfter) }));
            case RequestKind.AcquireLock or RequestKind.TryLock when row is null:
                return Held(Keep(NewGrant(holder, lasts, stored, shard, time, scope) with { Note = note }));
            case RequestKind.TryLock:
                return StoredReply.LockTaken(TokenOf(row!), row!.Waiters.Count + 1, row.Due.Since(time));
            case RequestKind.AcquireLock when place < 0 && row!.Waiters.Count >= AcquireLock.WaitersMax:
                return StoredReply.Rejected(RejectReason.LockLine);
            case RequestKind.AcquireLock:
                var waiter = new LockWaiter(holder, lasts, time.After((long)AcquireLock.PlaceLasts.TotalMilliseconds))
                {
                    Note = place < 0 ? note : row!.Waiters[place].Note,
                };
                Keep(row! with { Waiters = place < 0 ? row.Waiters.Add(waiter) : row.Waiters.SetItem(place, waiter) });
                return StoredReply.LockTaken(
                    TokenOf(row!), (place < 0 ? row!.Waiters.Count : place) + 1, row!.Due.Since(time));
            case RequestKind.ReleaseLock when row?.Holder == holder:
                // The holder of a revoked lock can also be in its queue.
                GrantToNextWaiter(
                    place < 0 ? row : row with { Waiters = row.Waiters.RemoveAt(place) }, stored, shard, time, scope);
                return new StoredReply(ReplyKind.LockReleased, 0);
            case RequestKind.ReleaseLock when place >= 0:
                Keep(row! with { Waiters = row.Waiters.RemoveAt(place) });
                return new StoredReply(ReplyKind.LockReleased, 0);
            default:
                return new StoredReply(ReplyKind.LockLost, 0);
        }

        LockRow Keep(LockRow next)
        {
            shard.Locks.Put(stored, next.Encode(), scope);
            return next;
        }

        StoredReply Held(LockRow next) => StoredReply.LockHeld(TokenOf(next), next.Due.Since(time));

        LockToken TokenOf(LockRow next) => new(Key.Of(KeyOf(stored)), next.Token);
    }

    /// <summary>Whether the token is newer than all that this shard has seen of a lock in another shard. Such a token
    /// may never have been issued, and believing it would shut out the real holder.</summary>
    public static bool IsUnknown(LockToken holding, ShardGeneration shard, KeyHashing hashing, ApplyScope scope) =>
        !shard.Range.Contains(RoutingKey.Of(holding.Lock.Span, hashing))
        && !(scope.TryGet(StoreKeys.Value(shard.LocksPrefix, holding.Lock.Span), out var row)
            && LockRow.Decode(row).Token >= holding.Number);

    /// <summary>
    /// Returns whether a fencing token is stale. In the lock's own shard, it must equal the stored token. Another shard
    /// accepts any token that is at least the highest that it has seen, and remembers it.
    /// </summary>
    /// <param name="time">The shard's time.</param>
    public static bool IsStale(
        LockToken holding, ShardGeneration shard, LogTime time, KeyHashing hashing, ApplyScope scope)
    {
        var stored = StoreKeys.Value(shard.LocksPrefix, holding.Lock.Span);
        var known = scope.TryGet(stored, out var row) ? LockRow.Decode(row) : null;
        if (shard.Range.Contains(RoutingKey.Of(holding.Lock.Span, hashing)))
        {
            return known?.Token != holding.Number;
        }

        if (known?.Token > holding.Number)
        {
            return true;
        }

        // The row is refreshed only after half of its lifetime, so that it is not rewritten by every request.
        if (known is null || known.Token < holding.Number || known.Due.Since(time) < ForeignTokenLifetime / 2)
        {
            shard.Locks.Put(
                stored, new LockRow(holding.Number, time.After((long)ForeignTokenLifetime.TotalMilliseconds)).Encode(),
                scope);
        }

        return false;
    }

    /// <summary>If the lock's row has expired, passes the lock to the next waiter or deletes the row.</summary>
    /// <returns>False if the row is missing or has not expired. Nothing is changed then.</returns>
    public static bool ExpireIfDue(ReadOnlyMemory<byte> name, ShardGeneration shard, LogTime time, ApplyScope scope)
    {
        if (!(shard.Locks.First <= time))
        {
            return false;
        }

        var stored = StoreKeys.Value(shard.LocksPrefix, name.Span);
        var isDue = scope.TryGet(stored, out var row) && ValueRow.ExpiryOf(row) <= time;
        LoadCurrent(stored, shard, time, scope);
        return isDue;
    }

    /// <summary>Answers a <see cref="GetLock"/> or an <see cref="AwaitLock"/> from a snapshot.</summary>
    /// <param name="waiter">The holder that waits; null for a <see cref="GetLock"/>.</param>
    /// <param name="owner">The value of <see cref="GetLock.Owner"/>.</param>
    /// <param name="known">The lock's row, or null if it has none.</param>
    /// <param name="logged">The shard's time in the snapshot.</param>
    /// <param name="now">The shard's time by the replica's clock.</param>
    public static KvReply Read(Key name, LockHolder? waiter, long? owner, LockRow? known, LogTime logged, LogTime now)
    {
        if (known?.Holder is not { } holder || (known.Due <= logged && waiter is null))
        {
            return new NotFound();
        }

        var (token, left) = (new LockToken(name, known.Token), known.Due.Since(LogTime.Max(logged, now)));
        if (waiter is not { } turn)
        {
            return holder.Owner == owner
                ? new LockHeld(token, left)
                : new LockTaken(token, known.Waiters.Count + 1, left);
        }

        return holder == turn && !known.IsRevoked ? new LockHeld(token, left)
            : known.Waiters.FindIndex(other => other.Holder == turn) is var place and >= 0
                ? new LockTaken(token, place + 1, left)
            : new LockLost();
    }

    private static StoredReply Break(
        in RequestView request, LockRow? row, byte[] stored, ShardGeneration shard, LogTime time, ApplyScope scope)
    {
        if (row is null || !CounterText.TryRead(request.Value.Span, out var number) || row.Token != number)
        {
            return new StoredReply(ReplyKind.LockLost, 0);
        }

        if (request.Kind == RequestKind.BreakLock)
        {
            GrantToNextWaiter(row, stored, shard, time, scope);
            return new StoredReply(ReplyKind.LockReleased, 0);
        }

        shard.Locks.Put(stored, (row with { IsRevoked = true }).Encode(), scope);
        var token = new LockToken(Key.Of(KeyOf(stored)), row.Token);
        return StoredReply.LockTaken(token, row.Waiters.Count + 1, row.Due.Since(time));
    }

    /// <summary>
    /// Loads the lock as of <paramref name="time"/>. An expired lock is passed on first, and expired waiters are left
    /// out.
    /// </summary>
    /// <returns>Null if nobody holds the lock.</returns>
    private static LockRow? LoadCurrent(byte[] stored, ShardGeneration shard, LogTime time, ApplyScope scope)
    {
        if (!scope.TryGet(stored, out var bytes))
        {
            return null;
        }

        var row = LockRow.Decode(bytes);
        if (row.Due <= time)
        {
            return GrantToNextWaiter(row, stored, shard, time, scope);
        }

        return row.Holder is null ? null : row with { Waiters = row.Waiters.RemoveAll(waiter => waiter.Until <= time) };
    }

    /// <summary>
    /// Grants the lock to the first waiter that has not expired, or deletes its row if there is none.
    /// </summary>
    /// <returns>The new row, or null if the row was deleted.</returns>
    private static LockRow? GrantToNextWaiter(
        LockRow row, byte[] stored, ShardGeneration shard, LogTime time, ApplyScope scope)
    {
        var line = row.Waiters.RemoveAll(waiter => waiter.Until <= time);
        if (line is not [var next, ..])
        {
            shard.Locks.Delete(stored, scope);
            return null;
        }

        // The first grant is short, so that a waiter that has died does not block the lock for long. A live waiter asks
        // again, and then gets the full TTL that it requested.
        var lasts = next.For < AcquireLock.PlaceLasts ? next.For : AcquireLock.PlaceLasts;
        var passed = NewGrant(next.Holder, lasts, stored, shard, time, scope) with
        {
            Waiters = line.RemoveAt(0),
            Note = next.Note is { } note ? note with { Since = time } : null,
        };
        shard.Locks.Put(stored, passed.Encode(), scope);
        scope.GrantedLocks.Add((Key.Of(KeyOf(stored)), next.Holder));
        return passed;
    }

    private static LockRow NewGrant(
        LockHolder holder, TimeSpan lasts, byte[] stored, ShardGeneration shard, LogTime time, ApplyScope scope) =>
        new(shard.AllocateLockToken(StoreKeys.KeyOf(stored)), time.After((long)lasts.TotalMilliseconds))
        { Holder = holder };

    /// <summary>Returns a copy of the lock's name, because the stored key may be a buffer of the batch.</summary>
    private static byte[] KeyOf(byte[] stored) => StoreKeys.KeyOf(stored).ToArray();
}
