using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Transactions;

/// <summary>The requests that a leader has refused because a transaction had locked one of their keys, and the keys
/// that they reserve.</summary>
/// <remarks>A request for several keys needs all of them free at once, which may never happen by chance. So once it
/// has waited long, it reserves them: younger transactions cannot lock them, and the older ones end. This cannot
/// deadlock, because the request only waits for transactions that have already passed its shard.</remarks>
internal sealed class LockWaiters<TOrigin>
    where TOrigin : notnull
{
    /// <summary>Further requests retry like any other.</summary>
    public const int WaitersMax = 1_024;

    public static readonly TimeSpan StarvesAfter = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a reservation outlasts an attempt: more than a router pauses before the next one.</summary>
    public static readonly TimeSpan ReservedFor = TimeSpan.FromMilliseconds(100);

    /// <summary>A lock that lasts longer belongs to a transaction that is stuck. Those who wait for it must not keep
    /// their other keys from everybody, so their reservations then hold only in every other period of this length.
    /// </summary>
    public static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(1);

    /// <summary>A request that has not been heard of for so long has succeeded or given up.</summary>
    private static readonly TimeSpan ForgottenAfter = TimeSpan.FromSeconds(1);

    // Between two attempts lie the confirmation of a read, the refusal's way back and the next attempt's way here.
    private const int ReservedRoundTrips = 4;

    // A write is also kept back and then committed before it is heard of again.
    private const int ForgottenRoundTrips = 10;

    // A request may wait for several transactions, each of which locks its keys for about four round trips.
    private const int StuckRoundTrips = 16;

    private readonly Dictionary<TOrigin, Waiter> waiters = [];
    private readonly List<Waiter> reserving = [];

    public LinkMap Links { get; set; } = FittedWaits.Unmeasured;

    public bool IsEmpty => waiters.Count == 0;

    public bool HasReservations => reserving.Count > 0;

    /// <returns>Null: too many wait already.</returns>
    public Waiter? Refused(TOrigin origin, MonotonicTime now)
    {
        if (!waiters.TryGetValue(origin, out var waiter) && waiters.Count < WaitersMax)
        {
            waiters.Add(origin, waiter = new Waiter(origin, now));
        }

        if (waiter is not null)
        {
            (waiter.Last, waiter.IsUnderWay, waiter.Entry) = (now, false, null);
        }

        return waiter;
    }

    /// <returns>Null: the request has not been refused lately.</returns>
    public Waiter? Find(TOrigin origin) => waiters.GetValueOrDefault(origin);

    public void Reserve(Waiter waiter, Func<Key, bool> keys)
    {
        if (waiter.Reserved is null)
        {
            waiter.Reserved = keys;
            reserving.Add(waiter);
        }
    }

    /// <summary>Whether a request that began to wait before <paramref name="since"/> has reserved one of the keys.
    /// </summary>
    public bool AreReserved(Key[] keys, MonotonicTime since, MonotonicTime now) =>
        reserving.Exists(waiter => waiter.First < since && waiter.Reserves(Links, now) && keys.Any(waiter.Reserved!));

    /// <summary>A transaction unlocks these keys.</summary>
    public void Freed(IReadOnlyCollection<Key> keys) =>
        reserving.ForEach(waiter => waiter.WasKeyFreed |= keys.Any(waiter.Reserved!));

    /// <summary>These clients' writes are in a committed entry.</summary>
    public void Committed(ImmutableArray<TOrigin?> origins, LogIndex index)
    {
        foreach (var origin in HasReservations ? origins : [])
        {
            if (origin is not null && Find(origin) is { IsUnderWay: true } waiter)
            {
                waiter.Entry = index;
            }
        }
    }

    /// <summary>Ends the reservations of writes that were applied. Refusals are reported before their entries are.
    /// </summary>
    /// <returns>The writes whose reservations have ended.</returns>
    public List<Waiter> Applied(LogIndex index)
    {
        var succeeded = reserving.FindAll(waiter => waiter.Entry <= index);
        succeeded.ForEach(Forget);
        return succeeded;
    }

    public void Tick(MonotonicTime now)
    {
        var forgottenAfter = Links.Fit(ForgottenAfter, ForgottenRoundTrips);
        foreach (var waiter in waiters.Values)
        {
            if (now.Milliseconds - waiter.Last.Milliseconds >= forgottenAfter.TotalMilliseconds)
            {
                Forget(waiter);
            }
        }
    }

    private void Forget(Waiter waiter)
    {
        waiters.Remove(waiter.Origin);
        reserving.Remove(waiter);
    }

    /// <param name="first">When the request was first refused.</param>
    internal sealed class Waiter(TOrigin origin, MonotonicTime first)
    {
        public TOrigin Origin => origin;

        public MonotonicTime First => first;

        /// <summary>When it was last refused.</summary>
        public MonotonicTime Last { get; set; }

        /// <summary>An attempt of a write is kept back or in the log.</summary>
        public bool IsUnderWay { get; set; }

        /// <summary>The committed entry that has this attempt; null: there is none yet.</summary>
        public LogIndex? Entry { get; set; }

        /// <summary>Tells the keys that it reserves; null: it reserves none.</summary>
        public Func<Key, bool>? Reserved { get; set; }

        /// <summary>The keys that are free after the write: none for a prepare, which locks them.</summary>
        public Key[] LeavesFree { get; set; } = [];

        /// <summary>One of its reserved keys was unlocked since its last attempt went into the log.</summary>
        public bool WasKeyFreed { get; set; }

        /// <summary>How long its last attempt took to come after the refusal before it.</summary>
        private TimeSpan Away { get; set; }

        /// <summary>Another attempt has come. A node does not know how far away a client node is, so this is how a
        /// reservation comes to last until that one's next attempt.</summary>
        public void Returned(MonotonicTime now) => Away = TimeSpan.FromMilliseconds(
            Math.Min(now.Milliseconds - Last.Milliseconds, FittedWaits.RoundTripMax.TotalMilliseconds));

        public bool Starves(MonotonicTime now) => Waited(now) >= StarvesAfter;

        public bool Reserves(LinkMap links, MonotonicTime now)
        {
            var reservedFor = links.Fit(Away < ReservedFor ? ReservedFor : Away + ReservedFor, ReservedRoundTrips);
            var stuck = links.Fit(StuckAfter, StuckRoundTrips);
            return (IsUnderWay || now.Milliseconds - Last.Milliseconds < reservedFor.TotalMilliseconds)
                && (Waited(now) < StarvesAfter + stuck || now.Milliseconds / (long)stuck.TotalMilliseconds % 2 == 0);
        }

        private TimeSpan Waited(MonotonicTime now) => TimeSpan.FromMilliseconds(now.Milliseconds - first.Milliseconds);
    }
}
