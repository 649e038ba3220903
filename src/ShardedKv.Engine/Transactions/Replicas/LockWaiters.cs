using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Transactions;

/// <summary>Tracks the requests that a leader has refused because a transaction had locked one of their keys, and the
/// keys that those requests reserve.</summary>
/// <remarks>A request for several keys needs all of them unlocked at once, which may never happen by chance. So after a
/// long wait it reserves them: younger transactions cannot lock them, and the older ones finish. This cannot deadlock,
/// because the request waits only for transactions that already hold their locks in this shard, and those wait only in
/// later shards.</remarks>
internal sealed class LockWaiters<TOrigin>
    where TOrigin : notnull
{
    /// <summary>The most requests that are tracked. Further ones retry without protection from starvation.</summary>
    public const int WaitersMax = 1_024;

    /// <summary>A request counts as starving this long after its first refusal.</summary>
    public static readonly TimeSpan StarvesAfter = TimeSpan.FromMilliseconds(200);

    /// <summary>How long a reservation lasts after a refused attempt. It is longer than a router's pause before the
    /// retry.</summary>
    public static readonly TimeSpan ReservedFor = TimeSpan.FromMilliseconds(100);

    /// <summary>A lock that lasts longer than this belongs to a stuck transaction. Its waiters must not block their
    /// other keys for everybody, so their reservations then apply only in every second period of this length.</summary>
    public static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(1);

    /// <summary>A request that has not been refused again for this long is assumed to have succeeded or given
    /// up.</summary>
    private static readonly TimeSpan ForgottenAfter = TimeSpan.FromSeconds(1);

    // The time between two attempts covers a read's confirmation, and the transit of the refusal and of the retry.
    private const int ReservedRoundTrips = 4;

    // A write is also held back and then committed before it can be refused again.
    private const int ForgottenRoundTrips = 10;

    // A request may wait for several transactions, each of which locks its keys for about four round trips.
    private const int StuckRoundTrips = 16;

    private readonly Dictionary<TOrigin, Waiter> waiters = [];
    private readonly List<Waiter> reserving = [];

    public LinkMap Links { get; set; } = AdaptiveTimeouts.Unmeasured;

    public bool IsEmpty => waiters.Count == 0;

    public bool HasReservations => reserving.Count > 0;

    /// <summary>Records that a request was refused.</summary>
    /// <returns>The request's waiter, or null if too many requests are tracked already.</returns>
    public Waiter? Refused(TOrigin origin, MonotonicTime now)
    {
        if (!waiters.TryGetValue(origin, out var waiter) && waiters.Count < WaitersMax)
        {
            waiters.Add(origin, waiter = new Waiter(origin, now));
        }

        if (waiter is not null)
        {
            (waiter.LastRefusedAt, waiter.IsInFlight, waiter.Entry) = (now, false, null);
        }

        return waiter;
    }

    /// <returns>The request's waiter, or null if the request has not been refused recently.</returns>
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
        reserving.Exists(
            waiter => waiter.FirstRefusedAt < since && waiter.Reserves(Links, now) && keys.Any(waiter.Reserved!));

    /// <summary>Records that these keys are being unlocked.</summary>
    public void Freed(IReadOnlyCollection<Key> keys) =>
        reserving.ForEach(waiter => waiter.WasKeyFreed |= keys.Any(waiter.Reserved!));

    /// <summary>Records that the writes of these origins are in the committed entry at
    /// <paramref name="index"/>.</summary>
    public void Committed(ImmutableArray<TOrigin?> origins, LogIndex index)
    {
        foreach (var origin in HasReservations ? origins : [])
        {
            if (origin is not null && Find(origin) is { IsInFlight: true } waiter)
            {
                waiter.Entry = index;
            }
        }
    }

    /// <summary>Ends the reservations of the writes that were applied up to <paramref name="index"/>. A refusal is
    /// reported before its entry is reported as applied, so none of these writes found a key locked.</summary>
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
            if (now.Milliseconds - waiter.LastRefusedAt.Milliseconds >= forgottenAfter.TotalMilliseconds)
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

    /// <summary>Tracks one request across its refused attempts.</summary>
    /// <param name="first">When the request was first refused.</param>
    internal sealed class Waiter(TOrigin origin, MonotonicTime first)
    {
        public TOrigin Origin => origin;

        public MonotonicTime FirstRefusedAt => first;

        /// <summary>When the request was last refused.</summary>
        public MonotonicTime LastRefusedAt { get; set; }

        /// <summary>Whether an attempt of the write is being held back or is in the log.</summary>
        public bool IsInFlight { get; set; }

        /// <summary>The committed entry that contains the current attempt, or null if it has not been
        /// committed.</summary>
        public LogIndex? Entry { get; set; }

        /// <summary>Tests whether the request reserves a key. It is null if the request reserves none.</summary>
        public Func<Key, bool>? Reserved { get; set; }

        /// <summary>The keys that other waiters may use once this write has been applied. It is empty for a prepare,
        /// which keeps its keys locked.</summary>
        public Key[] LeavesFree { get; set; } = [];

        /// <summary>Whether one of the reserved keys was unlocked since the last attempt was submitted to the
        /// log.</summary>
        public bool WasKeyFreed { get; set; }

        /// <summary>The time from the previous refusal to the arrival of the latest attempt.</summary>
        private TimeSpan RetryInterval { get; set; }

        /// <summary>Records that a retry has arrived. A node does not know its round-trip time to a client node, so it
        /// measures this interval to make the reservation last until the next retry.</summary>
        public void RecordRetry(MonotonicTime now) => RetryInterval = TimeSpan.FromMilliseconds(
            Math.Min(now.Milliseconds - LastRefusedAt.Milliseconds, AdaptiveTimeouts.RoundTripMax.TotalMilliseconds));

        public bool Starves(MonotonicTime now) => Waited(now) >= StarvesAfter;

        public bool Reserves(LinkMap links, MonotonicTime now)
        {
            var reservedFor = links.Fit(
                RetryInterval < ReservedFor ? ReservedFor : RetryInterval + ReservedFor, ReservedRoundTrips);
            var stuck = links.Fit(StuckAfter, StuckRoundTrips);
            return (IsInFlight || now.Milliseconds - LastRefusedAt.Milliseconds < reservedFor.TotalMilliseconds)
                && (Waited(now) < StarvesAfter + stuck || now.Milliseconds / (long)stuck.TotalMilliseconds % 2 == 0);
        }

        private TimeSpan Waited(MonotonicTime now) => TimeSpan.FromMilliseconds(now.Milliseconds - first.Milliseconds);
    }
}
