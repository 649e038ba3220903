using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Transactions;

/// <summary>Holds reads at a leader until the transactions that have locked their keys have applied their parts. A
/// caller that has just committed often reads such keys next, and must not sit out the pause before a retry.</summary>
/// <remarks>A read waits only for the locks that it finds on arrival, and <see cref="LoggedLocks{TOrigin}"/> forgets
/// those soon.</remarks>
/// <param name="serve">Goes on with a read.</param>
internal sealed class LockedReads<TOrigin>(LoggedLocks<TOrigin> locks, Action<TOrigin, KvRequest> serve)
    where TOrigin : notnull
{
    /// <summary>Further reads are not held.</summary>
    private const int HeldMax = 1_024;

    private readonly List<(TOrigin Origin, KvRequest Read, LoggedLocks<TOrigin>.Part[] Holders)> _held = [];

    public int Count => _held.Count;

    /// <summary>Accepts a read, and serves it exactly once.</summary>
    public void Read(TOrigin origin, KvRequest read, KeyHashing hashing)
    {
        if (!locks.IsEmpty && _held.Count < HeldMax && HoldersFor(read, hashing) is [_, ..] holders)
        {
            _held.Add((origin, read, holders));
        }
        else
        {
            serve(origin, read);
        }
    }

    /// <summary>Call when locks may have ended.</summary>
    /// <param name="all">Whether to serve the other reads too, because the replica is about to stop.</param>
    public void Release(bool all = false)
    {
        if (_held.Count > 0)
        {
            _held.RemoveAll(held => (all || Array.TrueForAll(held.Holders, part => part.IsOver)) && Serve(held));
        }

        bool Serve((TOrigin Origin, KvRequest Read, LoggedLocks<TOrigin>.Part[]) held)
        {
            serve(held.Origin, held.Read);
            return true;
        }
    }

    /// <summary>Only the store can tell whether a lock matters to a read of many keys, so its first attempt goes there.
    /// </summary>
    private LoggedLocks<TOrigin>.Part[] HoldersFor(KvRequest read, KeyHashing hashing) => read switch
    {
        { ReadAt: ReadTier.EventualTier or ReadTier.SessionTier } => [],
        Get or RetriedRead { Read: Get } => locks.HolderOf(read.Key) is { } holder ? [holder] : [],
        ShardQuery { WasLocked: true } query when query.KeysToReserve(hashing) is { } keys =>
            [.. locks.HoldersOf(keys)],
        _ => [],
    };
}
