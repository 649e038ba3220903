using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Transactions;

/// <summary>Holds back the writes whose keys a transaction has locked, and submits them right after the step that
/// unlocks those keys, oldest first. It does so if it foresees the lock (<see cref="LoggedLocks{TOrigin}"/>), or if the
/// write has been refused for a long time. Such a starving request for several keys also reserves them
/// (<see cref="LockWaiters{TOrigin}"/>).</summary>
/// <remarks><c>GroupReplica</c> owns an instance, which is not thread-safe. Holding back a write has the same effect as
/// a delay in the network, so this state is not logged, and a new leader starts without it.</remarks>
/// <param name="submit">Submits a write to the log.</param>
/// <param name="refuse">Answers a write without logging it.</param>
internal sealed class LockedWrites<TOrigin>(
    LoggedLocks<TOrigin> locks, Action<TOrigin, ReadOnlyMemory<byte>> submit, Action<TOrigin, KvReply> refuse)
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
    private readonly List<Attempt> held = [];

    /// <summary>The number of writes that are held back.</summary>
    public int Count => held.Count;

    /// <summary>Whether writes that do not starve are held too. Before <see cref="FeatureLevels.Lookups"/>, a step does
    /// not say whether it may wait.</summary>
    public bool HoldsAtOnce { get; set; }

    public LinkMap Links
    {
        get => waiters.Links;
        set => waiters.Links = value;
    }

    private TimeSpan HoldTimeout => Links.Fit(DefaultHoldTimeout, HoldRoundTrips);

    /// <summary>Call when applying an entry has refused a write because a key is locked.</summary>
    public void Refused(TOrigin origin, MonotonicTime now)
    {
        waiters.Refused(origin, now);
        locks.Refused(origin);
    }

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
        var isQuiet = waiter is null && held.Count == 0 && !waiters.HasReservations && locks.IsEmpty;
        if ((isQuiet && !CommandCodec.HasStep(command)) || RequestOf(command) is not { } request)
        {
            submit(origin, command);
            return;
        }

        var step = request.Step;
        var write = new Attempt(
            origin, command, KeysOf(LoggedFootprint.KeysOf(request)), step, now, waiter?.FirstRefusedAt ?? now)
        {
            Starving = waiter?.Starves(now) == true && step is not { Joined.Count: > 0 } ? waiter : null,
        };
        if (write.Keys.Length > 0 && step?.GivesUp != true && held.Count < LockWaiters<TOrigin>.WaitersMax
            && (write.Starving is not null || (HoldsAtOnce && IsBlocked(write))))
        {
            Hold(write, now);
            return;
        }

        Submit(write, now);
        if (step is { Kind: StepKind.Resolve } && KeysOf(step.Keys) is [var first, ..] freed)
        {
            locks.Resolved(origin, first);
            SubmitUnblocked(freed, now);
        }
    }

    /// <inheritdoc cref="LockWaiters{TOrigin}.Committed"/>
    public void Committed(ImmutableArray<TOrigin?> origins, LogIndex index)
    {
        waiters.Committed(origins, index);
        locks.Committed(origins, index);
    }

    /// <summary>Call when the store has applied every entry up to <paramref name="index"/>.</summary>
    public void Applied(LogIndex index, MonotonicTime now)
    {
        locks.Applied(index);
        if (waiters.HasReservations)
        {
            waiters.Applied(index).ForEach(write => SubmitUnblocked(write.LeavesFree, now));
        }
    }

    public void Tick(MonotonicTime now)
    {
        locks.Forget(HoldTimeout, now);
        if (!waiters.IsEmpty || held.Count > 0)
        {
            SubmitHeld(write => now.Milliseconds - write.At.Milliseconds >= HoldTimeout.TotalMilliseconds, now);
            waiters.Tick(now);
        }
    }

    /// <summary>Submits all held writes when the replica is about to stop, so that it answers them.</summary>
    public void SubmitAll(MonotonicTime now) => SubmitHeld(static _ => true, now);

    private static RequestView? RequestOf(ReadOnlyMemory<byte> command) =>
        GroupCommand.TryRead(command, FeatureLevels.Known, out var read) && read.Kind == GroupCommandKind.Write
            ? read.Write.Request
            : null;

    /// <summary>Leaves out invalid keys, for which the shard will refuse the write.</summary>
    private static Key[] KeysOf(IEnumerable<ReadOnlyMemory<byte>> keys) =>
        [.. keys.Where(static bytes => Key.TryOf(bytes, out _)).Select(Key.Of)];

    private bool IsBlocked(Attempt write) => locks.Block(write.Keys, write.Step?.Transaction);

    private void Hold(Attempt write, MonotonicTime now)
    {
        held.Insert(held.FindLastIndex(other => other.Since <= write.Since) + 1, write);
        if (write.Starving is not { } waiter)
        {
            return;
        }

        waiter.RecordRetry(now);
        waiter.IsInFlight = true;
        if (write.Keys.ToHashSet() is { Count: > 1 } keys)
        {
            waiters.Reserve(waiter, keys.Contains);
            waiter.LeavesFree = write.Locks ? [] : write.Keys;
        }

        if (waiter.WasKeyFreed && !MustYield(write, now))
        {
            // No younger transaction can have locked that key again, so there may be nothing left to wait for.
            SubmitHeld(other => ReferenceEquals(other, write), now);
        }
    }

    /// <summary>Submits the held writes that wait for these unlocked keys. A write stays held if another of its keys is
    /// locked, or if a prepare that is submitted before it locks one again.</summary>
    private void SubmitUnblocked(Key[] freed, MonotonicTime now)
    {
        waiters.Freed(freed);
        if (held.Count > 0)
        {
            var free = freed.ToHashSet();
            SubmitHeld(write => free.Overlaps(write.Keys) && !IsBlocked(write) && !MustYield(write, now), now);
        }
    }

    private bool MustYield(Attempt write, MonotonicTime now) =>
        write.Locks && waiters.HasReservations && waiters.AreReserved(write.Keys, write.Since, now);

    /// <param name="goes">Selects the writes. It is called once for each, the longest waiter first.</param>
    private void SubmitHeld(Predicate<Attempt> goes, MonotonicTime now) => held.RemoveAll(write =>
    {
        var isChosen = goes(write);
        if (isChosen)
        {
            Submit(write, now);
        }

        return isChosen;
    });

    /// <summary>Submits the write, but refuses a prepare whose keys an older request has reserved.</summary>
    private void Submit(Attempt write, MonotonicTime now)
    {
        if (MustYield(write, now))
        {
            waiters.Refused(write.Origin, now);
            refuse(write.Origin, KeyLocked.Instance);
            return;
        }

        write.Starving?.WasKeyFreed = false;
        submit(write.Origin, write.Command);
        if (write.Locks)
        {
            locks.Prepared(write.Origin, write.Step!.Transaction, write.Keys, now);
        }
    }

    /// <summary>One attempt of a write.</summary>
    /// <param name="At">When this attempt arrived.</param>
    /// <param name="Since">When the write began to wait, which may have been in an earlier attempt.</param>
    private sealed record Attempt(
        TOrigin Origin, ReadOnlyMemory<byte> Command, Key[] Keys, StepView? Step, MonotonicTime At, MonotonicTime Since)
    {
        /// <summary>Null unless the write has been refused for a long time.</summary>
        public LockWaiters<TOrigin>.Waiter? Starving { get; init; }

        /// <summary>Whether the write is a prepare, which leaves its keys locked.</summary>
        public bool Locks => Step?.Kind == StepKind.Prepare;
    }
}
