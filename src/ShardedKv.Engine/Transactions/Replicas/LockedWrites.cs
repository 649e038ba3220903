using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Transactions;

/// <summary>Keeps requests from starving while one transaction after another locks their keys. Once a write has been
/// refused for a long time, the leader holds back its next attempt, and submits it right after the step that unlocks
/// its key, oldest first. Requests for several keys also reserve them (<see cref="LockWaiters{TOrigin}"/>).</summary>
/// <remarks>
/// <para><c>GroupReplica</c> owns an instance, which is not thread-safe. Holding back a write has the same effect as a
/// delay in the network, so this state is not logged, and a new leader starts without it.</para>
/// <para>There is deliberately no queue for all waiters. A key would then be idle until the first in the queue retries,
/// whereas most writes succeed at their second attempt.</para>
/// </remarks>
/// <param name="submit">Submits a write to the log.</param>
/// <param name="refuse">Answers a write without logging it.</param>
internal sealed class LockedWrites<TOrigin>(
    Action<TOrigin, ReadOnlyMemory<byte>> submit, Action<TOrigin, KvReply> refuse)
    where TOrigin : notnull
{
    /// <summary>A write is held back at most this long, because its key may have been unlocked just before it
    /// arrived.</summary>
    private static readonly TimeSpan DefaultHoldTimeout = TimeSpan.FromMilliseconds(100);

    /// <summary>The limit over distant links. The transaction that holds the key needs about three round trips to
    /// decide and to send the step that unlocks it.</summary>
    private const int HoldRoundTrips = 4;

    private readonly LockWaiters<TOrigin> waiters = new();

    // The writes that are held back, the longest waiter first.
    private readonly List<HeldAttempt> held = [];

    /// <summary>The number of writes that are held back.</summary>
    public int Count => held.Count;

    public LinkMap Links
    {
        get => waiters.Links;
        set => waiters.Links = value;
    }

    private TimeSpan HoldTimeout => Links.Fit(DefaultHoldTimeout, HoldRoundTrips);

    /// <summary>Call when applying an entry has refused a write because a key is locked.</summary>
    public void Refused(TOrigin origin, MonotonicTime now) => waiters.Refused(origin, now);

    /// <summary>Call when a read is retried after it found a key locked. A read of a single key needs no reservation,
    /// because it can ignore the locks of later transactions (<see cref="RetriedRead"/>).</summary>
    public void ReadAgain(TOrigin origin, ShardQuery read, KeyHashing hashing, MonotonicTime now)
    {
        waiters.Find(origin)?.RecordRetry(now);
        if (!read.Type.IsOperation
            && waiters.Refused(origin, now) is { Reserved: null } waiter && waiter.Starves(now)
            && read.KeysToReserve(hashing) is { } keys)
        {
            waiters.Reserve(waiter, keys);
        }
    }

    /// <summary>Accepts a write. Each write is submitted or refused exactly once, either now or within
    /// <see cref="HoldTimeout"/> plus one tick.</summary>
    public void Write(TOrigin origin, ReadOnlyMemory<byte> command, MonotonicTime now)
    {
        var waiter = waiters.IsEmpty ? null : waiters.Find(origin);
        var starves = waiter?.Starves(now) == true && held.Count < LockWaiters<TOrigin>.WaitersMax;
        if ((!starves && held.Count == 0 && !waiters.HasReservations) || RequestOf(command) is not { } request)
        {
            submit(origin, command);
            return;
        }

        var step = request.Step;
        var locks = step?.Kind == StepKind.Prepare;
        if (starves)
        {
            Hold(new HeldAttempt(waiter!, command, KeysOf(request), locks, now), now);
        }
        else if (locks && waiters.AreReserved(KeysOf(request), waiter?.FirstRefusedAt ?? now, now))
        {
            RefuseAsLocked(origin, now);
        }
        else
        {
            submit(origin, command);
            if (step is { Kind: StepKind.Resolve })
            {
                SubmitUnblocked([.. step.Keys.Select(Key.Of)], now);
            }
        }
    }

    /// <inheritdoc cref="LockWaiters{TOrigin}.Committed"/>
    public void Committed(ImmutableArray<TOrigin?> origins, LogIndex index) => waiters.Committed(origins, index);

    /// <summary>Call when the store has applied every entry up to <paramref name="index"/>.</summary>
    public void Applied(LogIndex index, MonotonicTime now)
    {
        if (waiters.HasReservations)
        {
            waiters.Applied(index).ForEach(write => SubmitUnblocked([.. write.LeavesFree], now));
        }
    }

    public void Tick(MonotonicTime now)
    {
        if (!waiters.IsEmpty || held.Count > 0)
        {
            Submit(write => HasPassed(HoldTimeout, write.At, now), now);
            waiters.Tick(now);
        }
    }

    /// <summary>Submits all held writes when the replica is about to stop, so that it answers them.</summary>
    public void SubmitAll(MonotonicTime now) => Submit(static _ => true, now);

    private static bool HasPassed(TimeSpan time, MonotonicTime since, MonotonicTime now) =>
        now.Milliseconds - since.Milliseconds >= time.TotalMilliseconds;

    private static RequestView? RequestOf(ReadOnlyMemory<byte> command) =>
        GroupCommand.TryRead(command, FeatureLevels.Known, out var read) && read.Kind == GroupCommandKind.Write
            ? read.Write.Request
            : null;

    private static Key[] KeysOf(in RequestView request) =>
        [.. LoggedFootprint.KeysOf(request).Select(Key.Of).Distinct()];

    private void Hold(HeldAttempt write, MonotonicTime now)
    {
        var waiter = write.Waiter;
        waiter.RecordRetry(now);
        waiter.IsInFlight = true;
        if (write.Keys.Length > 1)
        {
            waiters.Reserve(waiter, write.Keys.ToHashSet().Contains);
            waiter.LeavesFree = write.Locks ? [] : write.Keys;
        }

        held.Insert(held.FindLastIndex(other => other.Waiter.FirstRefusedAt <= waiter.FirstRefusedAt) + 1, write);
        if (waiter.WasKeyFreed && !MustYield(write, now))
        {
            // No younger transaction can have locked that key again, so there may be nothing left to wait for.
            Submit(other => ReferenceEquals(other, write), now);
        }
    }

    /// <summary>Submits the held writes that wait for these unlocked keys. A write stays held if a prepare that is
    /// submitted before it would lock one of its keys again.</summary>
    private void SubmitUnblocked(HashSet<Key> free, MonotonicTime now)
    {
        waiters.Freed(free);
        HashSet<Key> locked = [];
        Submit(
            write =>
            {
                var goes = free.Overlaps(write.Keys) && !locked.Overlaps(write.Keys) && !MustYield(write, now);
                locked.UnionWith(goes && write.Locks ? write.Keys : []);
                return goes;
            },
            now);
    }

    private bool MustYield(HeldAttempt write, MonotonicTime now) =>
        write.Locks && waiters.AreReserved(write.Keys, write.Waiter.FirstRefusedAt, now);

    private void RefuseAsLocked(TOrigin origin, MonotonicTime now)
    {
        waiters.Refused(origin, now);
        refuse(origin, KeyLocked.Instance);
    }

    /// <summary>Submits the selected held writes, but refuses a prepare whose keys an older request has
    /// reserved.</summary>
    /// <param name="goes">Selects the writes. It is called once for each, the longest waiter first.</param>
    private void Submit(Predicate<HeldAttempt> goes, MonotonicTime now) => held.RemoveAll(write =>
    {
        if (!goes(write))
        {
            return false;
        }

        if (MustYield(write, now))
        {
            RefuseAsLocked(write.Waiter.Origin, now);
        }
        else
        {
            write.Waiter.WasKeyFreed = false;
            submit(write.Waiter.Origin, write.Command);
        }

        return true;
    });

    /// <summary>An attempt of a write that is being held back.</summary>
    /// <param name="Locks">Whether the write is a prepare, which leaves its keys locked.</param>
    /// <param name="At">When this attempt arrived.</param>
    private sealed record HeldAttempt(
        LockWaiters<TOrigin>.Waiter Waiter, ReadOnlyMemory<byte> Command, Key[] Keys, bool Locks, MonotonicTime At);
}
