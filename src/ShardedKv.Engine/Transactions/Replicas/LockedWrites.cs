using System.Collections.Immutable;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Transactions;

/// <summary>Keeps requests from starving while one transaction after the other locks their keys. Once a write has been
/// refused for long, its next attempt is kept back and goes into the log right after the step that frees its key,
/// oldest first. Requests for several keys also reserve them (<see cref="LockWaiters{TOrigin}"/>).</summary>
/// <remarks>A network may delay an attempt too, so nothing of this is in the log, and a new leader begins without it.
/// Rejected: a queue for all that wait. A key would then be idle until the first in the queue asks again, while most
/// writes succeed at their second attempt.</remarks>
/// <param name="submit">Hands a write to the log.</param>
/// <param name="refuse">Answers a write without logging it.</param>
internal sealed class LockedWrites<TOrigin>(
    Action<TOrigin, ReadOnlyMemory<byte>> submit, Action<TOrigin, KvReply> refuse)
    where TOrigin : notnull
{
    /// <summary>A write is kept back no longer, because its key may have been freed just before it came.</summary>
    private static readonly TimeSpan UsualKeptMax = TimeSpan.FromMilliseconds(100);

    /// <summary>The transaction that has the key needs about three to decide and to send the step that frees it.
    /// </summary>
    private const int KeptRoundTrips = 4;

    private readonly LockWaiters<TOrigin> waiters = new();

    // By how long they have waited.
    private readonly List<Kept> kept = [];

    /// <summary>Of the writes that are kept back.</summary>
    public int Count => kept.Count;

    public LinkMap Links
    {
        get => waiters.Links;
        set => waiters.Links = value;
    }

    private TimeSpan KeptMax => Links.Fit(UsualKeptMax, KeptRoundTrips);

    /// <summary>An applied entry has told a write that a key is locked.</summary>
    public void Refused(TOrigin origin, MonotonicTime now) => waiters.Refused(origin, now);

    /// <summary>A read comes again after it found a key locked. A single key needs no reservation: it can be read while
    /// a later transaction has locked it (<see cref="RetriedRead"/>).</summary>
    public void ReadAgain(TOrigin origin, ShardQuery read, KeyHashing hashing, MonotonicTime now)
    {
        waiters.Find(origin)?.Returned(now);
        if (!read.Type.IsOperation
            && waiters.Refused(origin, now) is { Reserved: null } waiter && waiter.Starves(now)
            && read.KeysToReserve(hashing) is { } keys)
        {
            waiters.Reserve(waiter, keys);
        }
    }

    /// <summary>Each write is submitted or refused exactly once, now or within <see cref="KeptMax"/> and a tick.
    /// </summary>
    public void Write(TOrigin origin, ReadOnlyMemory<byte> command, MonotonicTime now)
    {
        var waiter = waiters.IsEmpty ? null : waiters.Find(origin);
        var starves = waiter?.Starves(now) == true && kept.Count < LockWaiters<TOrigin>.WaitersMax;
        if ((!starves && kept.Count == 0 && !waiters.HasReservations) || RequestOf(command) is not { } request)
        {
            submit(origin, command);
            return;
        }

        var step = request.Step;
        var locks = step?.Kind == StepKind.Prepare;
        if (starves)
        {
            Keep(new Kept(waiter!, command, KeysOf(request), locks, now), now);
        }
        else if (locks && waiters.AreReserved(KeysOf(request), waiter?.First ?? now, now))
        {
            TurnAway(origin, now);
        }
        else
        {
            submit(origin, command);
            if (step is { Kind: StepKind.Resolve })
            {
                Freed([.. step.Keys.Select(Key.Of)], now);
            }
        }
    }

    /// <inheritdoc cref="LockWaiters{TOrigin}.Committed"/>
    public void Committed(ImmutableArray<TOrigin?> origins, LogIndex index) => waiters.Committed(origins, index);

    /// <summary>The store holds every entry up to <paramref name="index"/>.</summary>
    public void Applied(LogIndex index, MonotonicTime now)
    {
        if (waiters.HasReservations)
        {
            waiters.Applied(index).ForEach(write => Freed([.. write.LeavesFree], now));
        }
    }

    public void Tick(MonotonicTime now)
    {
        if (!waiters.IsEmpty || kept.Count > 0)
        {
            Submit(write => HasPassed(KeptMax, write.At, now), now);
            waiters.Tick(now);
        }
    }

    /// <summary>The replica ends, and is to refuse them.</summary>
    public void SubmitAll(MonotonicTime now) => Submit(static _ => true, now);

    private static bool HasPassed(TimeSpan time, MonotonicTime since, MonotonicTime now) =>
        now.Milliseconds - since.Milliseconds >= time.TotalMilliseconds;

    private static RequestView? RequestOf(ReadOnlyMemory<byte> command) =>
        GroupCommand.TryRead(command, FeatureLevels.Known, out var read) && read.Kind == GroupCommandKind.Write
            ? read.Write.Request
            : null;

    private static Key[] KeysOf(in RequestView request) =>
        [.. LoggedFootprint.KeysOf(request).Select(Key.Of).Distinct()];

    private void Keep(Kept write, MonotonicTime now)
    {
        var waiter = write.Waiter;
        waiter.Returned(now);
        waiter.IsUnderWay = true;
        if (write.Keys.Length > 1)
        {
            waiters.Reserve(waiter, write.Keys.ToHashSet().Contains);
            waiter.LeavesFree = write.Locks ? [] : write.Keys;
        }

        kept.Insert(kept.FindLastIndex(other => other.Waiter.First <= waiter.First) + 1, write);
        if (waiter.WasKeyFreed && !MustYield(write, now))
        {
            // No younger transaction can have locked that key again, so there may be nothing left to wait for.
            Submit(other => ReferenceEquals(other, write), now);
        }
    }

    /// <summary>A write that would find its key locked again by one that goes before it stays for that one's end.
    /// </summary>
    private void Freed(HashSet<Key> free, MonotonicTime now)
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

    private bool MustYield(Kept write, MonotonicTime now) =>
        write.Locks && waiters.AreReserved(write.Keys, write.Waiter.First, now);

    private void TurnAway(TOrigin origin, MonotonicTime now)
    {
        waiters.Refused(origin, now);
        refuse(origin, KeyLocked.Instance);
    }

    /// <param name="goes">Is asked once about each, in their order.</param>
    private void Submit(Predicate<Kept> goes, MonotonicTime now) => kept.RemoveAll(write =>
    {
        if (!goes(write))
        {
            return false;
        }

        if (MustYield(write, now))
        {
            TurnAway(write.Waiter.Origin, now);
        }
        else
        {
            write.Waiter.WasKeyFreed = false;
            submit(write.Waiter.Origin, write.Command);
        }

        return true;
    });

    /// <param name="Locks">Its keys stay locked when it is done.</param>
    /// <param name="At">When this attempt came.</param>
    private sealed record Kept(
        LockWaiters<TOrigin>.Waiter Waiter, ReadOnlyMemory<byte> Command, Key[] Keys, bool Locks, MonotonicTime At);
}
