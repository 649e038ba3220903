using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Expiry;

/// <summary>
/// Decides when a group's leader searches for expired keys, and how many it removes with one log entry.
/// </summary>
/// <remarks>
/// <c>GroupReplica</c> owns the sweep and makes all calls. A cycle begins when <see cref="Tick"/> or <see cref="Next"/>
/// returns a <see cref="FindExpired"/>. <see cref="SearchEnded"/> reports the search's result, and
/// <see cref="Committed"/> and <see cref="Applied"/>, or else <see cref="ProposalFailed"/>, follow for the proposal. At
/// most one batch of keys is in progress at a time.
/// <para>Clients' writes wait behind a batch. Its duration depends on the sizes of the values, which are not known in
/// advance, and on the machine's load. The first batch is therefore small, and the next one is doubled or halved
/// according to how long the last one took. On a busy machine even small batches are slow, and clients could add keys
/// faster than they are removed. So a batch may take longer once removals are late.</para>
/// </remarks>
internal sealed class ExpirySweep
{
    /// <summary>The number of keys in the first batch, which is also the smallest batch size.</summary>
    public const int KeysMin = 16;

    /// <summary>
    /// The target time from a batch's commit until it is applied. After a faster batch the next one is larger. After a
    /// slower batch the next one is smaller, and waits for a tick.
    /// </summary>
    public static readonly TimeSpan AppliedWithin = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// Replaces <see cref="AppliedWithin"/> while the oldest key expired at least <see cref="LateAfter"/> ago.
    /// </summary>
    public static readonly TimeSpan AppliedWithinWhenLate = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The delay at which removals count as late. It leaves time to catch up, since a key should be removed within a
    /// second of its expiry.
    /// </summary>
    public static readonly TimeSpan LateAfter = TimeSpan.FromMilliseconds(200);

    private bool isLate;
    private bool isSearching;
    private ProposalTag? proposed;
    private LogIndex applied;
    private LogIndex awaited;
    private MonotonicTime committed;
    private int keys = KeysMin;

    private bool IsInProgress => isSearching || proposed is not null || applied < awaited;

    /// <param name="first">The earliest expiry time as of the last applied entry, or null if no key expires.</param>
    /// <returns>The search to start, or null if none is due or none can start now.</returns>
    public FindExpired? Tick(bool leads, LogTime? now, LogTime? first)
    {
        isLate = now?.UnixMilliseconds - first?.UnixMilliseconds >= LateAfter.TotalMilliseconds;
        if (first <= now)
        {
            return Next(leads, now);
        }

        keys = IsInProgress ? keys : KeysMin;
        return null;
    }

    /// <summary>
    /// Starts a search without checking the earliest expiry time, which is only passed to <see cref="Tick"/>.
    /// </summary>
    /// <returns>Null if this replica does not lead, a batch is in progress, or the log time is unknown.</returns>
    public FindExpired? Next(bool leads, LogTime? now)
    {
        if (!leads || IsInProgress || now is not { } time)
        {
            return null;
        }

        isSearching = true;
        return new FindExpired(time, keys);
    }

    /// <summary>Call when a search has ended.</summary>
    /// <param name="removal">The tag of the proposed removal, or null if nothing was proposed.</param>
    public void SearchEnded(ProposalTag? removal) => (isSearching, proposed) = (false, removal);

    /// <summary>
    /// Call when a proposal has failed or its outcome is unknown. The next search finds what is left.
    /// </summary>
    public void ProposalFailed(ProposalTag tag) => proposed = proposed == tag ? null : proposed;

    /// <summary>Call when an entry is committed and about to be applied.</summary>
    public void Committed(ImmutableArray<ProposalTag> tags, LogIndex index, MonotonicTime now)
    {
        if (proposed is { } tag && tags.Contains(tag))
        {
            (proposed, awaited, committed) = (null, index, now);
        }
    }

    /// <summary>Call when the entries up to <paramref name="index"/> have been applied.</summary>
    /// <returns>True if they included a batch that was fast, so that the next one need not wait for a tick.</returns>
    public bool Applied(LogIndex index, MonotonicTime now)
    {
        var isPortion = applied < awaited && index >= awaited;
        applied = index;
        if (!isPortion)
        {
            return false;
        }

        var isQuick = now.Milliseconds - committed.Milliseconds
            <= (isLate ? AppliedWithinWhenLate : AppliedWithin).TotalMilliseconds;
        keys = isQuick ? Math.Min(keys * 2, RemoveExpired.KeysMax) : Math.Max(keys / 2, KeysMin);
        return isQuick;
    }
}

/// <summary>
/// Asks the replica's host to search for expired keys with <c>ShardGroupMachine.FindExpired</c>, in the current state
/// of the store or a later one. The host reports the result to <c>GroupReplica.ExpiredFound</c>.
/// </summary>
/// <param name="Now">The group's log time.</param>
/// <param name="KeysMax">The most keys to return.</param>
internal sealed record FindExpired(LogTime Now, int KeysMax) : DriverEffect;
