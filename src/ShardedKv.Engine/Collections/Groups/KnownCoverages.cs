using System.Collections.Concurrent;
using ShardedKv.Core.Collections;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Collections;

/// <summary>Caches, for each collection, the distinct <see cref="Coverage"/> lists of a group's values. That saves a
/// lookup two of its three seeks. The class is thread-safe.</summary>
/// <remarks>A cached list was read from one snapshot. It is dropped before a value with another coverage is written, so
/// it is valid for every later snapshot that was taken while the list is cached.</remarks>
internal sealed class KnownCoverages
{
    private const int CollectionsMax = 4_096;
    private const int CoveragesMax = 8;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<byte[], Listed> _known = new(StoreKeyComparer.Instance);

    /// <summary>The newest log entry that has written a coverage which was not cached.</summary>
    private LogIndex _changedAt;

    /// <summary>Drops a collection's cached list unless it has this coverage. Call this before the entry's batch is
    /// written.</summary>
    public void Adding(ReadOnlySpan<byte> name, ReadOnlySpan<byte> coverage, LogIndex entry)
    {
        lock (_gate)
        {
            var byName = _known.GetAlternateLookup<ReadOnlySpan<byte>>();
            foreach (var listed in byName.TryGetValue(name, out var known) ? known.Coverages : [])
            {
                if (coverage.SequenceEqual(listed))
                {
                    return;
                }
            }

            byName.TryRemove(name, out _);
            _changedAt = entry;
        }
    }

    /// <summary>Caches the coverages that a reader has found in a snapshot, unless they may already be
    /// outdated.</summary>
    public void Found(ReadOnlySpan<byte> name, List<byte[]> coverages, LogIndex snapshot)
    {
        lock (_gate)
        {
            if (_known.Count == CollectionsMax)
            {
                _known.Clear();
            }

            if (_changedAt <= snapshot && coverages.Count <= CoveragesMax)
            {
                _known[name.ToArray()] = new(coverages, snapshot);
            }
        }
    }

    /// <returns>True if every value is known to be covered by the indexes. False means that the caller has to search
    /// the snapshot.</returns>
    public bool AllHave(ReadOnlySpan<byte> name, int[] indexes, LogIndex snapshot) => indexes is []
        || (_known.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out var known) && known.Since <= snapshot
            && known.Coverages.TrueForAll(coverage => Coverage.HasAll(coverage, indexes)));

    private sealed record Listed(List<byte[]> Coverages, LogIndex Since);
}
