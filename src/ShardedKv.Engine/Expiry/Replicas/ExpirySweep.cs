using System.Collections.Immutable;
using ShardedKv.Core.Life;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Expiry;

/// <summary>Has a group's log say which keys have expired, at the replica that leads: looks for them once their time has come, a portion at a time, and for the next as soon as that one
/// is applied.</summary>
/// <remarks>Clients' writes wait behind a portion. How long it takes depends on the values' sizes, which nobody knows before, and on what else the machine does. So the first one is
/// small, and each says how large the next may be. On a busy machine even small portions are slow, and clients would put keys faster than they go: once removals are late, they get
/// more time.</remarks>
internal sealed class ExpirySweep
{
    /// <summary>Keys in the first portion, and in the smallest.</summary>
    public const int KeysMin = 16;

    /// <summary>From the commit of a portion until it is applied. After less the next one is larger, after more it is smaller and waits for a tick.</summary>
    public static readonly TimeSpan AppliedWithin = TimeSpan.FromMilliseconds(5);

    /// <summary>The same while the first key has been over for <see cref="LateAfter"/>.</summary>
    public static readonly TimeSpan AppliedWithinWhenLate = TimeSpan.FromMilliseconds(100);

    /// <summary>Leaves time to catch up within the second in which a key is to be removed.</summary>
    public static readonly TimeSpan LateAfter = TimeSpan.FromMilliseconds(200);

    private bool isLate;
    private bool isLooking;
    private ProposalTag? proposed;
    private LogIndex applied;
    private LogIndex awaited;
    private MonotonicTime committed;
    private int keys = KeysMin;

    private bool IsUnderWay => isLooking || proposed is not null || applied < awaited;

    /// <param name="first">When the first key expires, as of the newest applied entry; null: none does.</param>
    /// <returns>Null: there is nothing to look for, or not now.</returns>
    public FindExpired? Tick(bool leads, LogTime? now, LogTime? first)
    {
        isLate = now?.UnixMilliseconds - first?.UnixMilliseconds >= LateAfter.TotalMilliseconds;
        if (first <= now)
        {
            return Next(leads, now);
        }

        keys = IsUnderWay ? keys : KeysMin;
        return null;
    }

    /// <summary>Without asking when the first key expires, which only a tick says.</summary>
    /// <returns>Null: not now.</returns>
    public FindExpired? Next(bool leads, LogTime? now)
    {
        if (!leads || IsUnderWay || now is not { } time)
        {
            return null;
        }

        isLooking = true;
        return new FindExpired(time, keys);
    }

    /// <summary>Ends a look.</summary>
    /// <param name="removal">What came of it and is proposed; null: nothing.</param>
    public void Found(ProposalTag? removal) => (isLooking, proposed) = (false, removal);

    /// <summary>It is not in the log, or its fate is not known: the next look finds what is left.</summary>
    public void Lost(ProposalTag tag) => proposed = proposed == tag ? null : proposed;

    /// <summary>An entry is committed and will be applied.</summary>
    public void Committed(ImmutableArray<ProposalTag> tags, LogIndex index, MonotonicTime now)
    {
        if (proposed is { } tag && tags.Contains(tag))
        {
            (proposed, awaited, committed) = (null, index, now);
        }
    }

    /// <returns>True: a portion is among them that took little time, and the next one need not wait for a tick.</returns>
    public bool Applied(LogIndex index, MonotonicTime now)
    {
        var isPortion = applied < awaited && index >= awaited;
        applied = index;
        if (!isPortion)
        {
            return false;
        }

        var isQuick = now.Milliseconds - committed.Milliseconds <= (isLate ? AppliedWithinWhenLate : AppliedWithin).TotalMilliseconds;
        keys = isQuick ? Math.Min(keys * 2, RemoveExpired.KeysMax) : Math.Max(keys / 2, KeysMin);
        return isQuick;
    }
}

/// <summary>Look which keys have expired (ShardGroupMachine.FindExpired), in the store as it is now or later; then tell ExpiredFound.</summary>
/// <param name="Now">The group's log time.</param>
/// <param name="KeysMax">As many at most.</param>
internal sealed record FindExpired(LogTime Now, int KeysMax) : LifeEffect;
