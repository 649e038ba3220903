using System.Collections.Concurrent;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Collections;

/// <summary>Remembers which coverages a group's values have in each collection. That saves a lookup two of its three
/// seeks. Thread-safe.</summary>
/// <remarks>A list is that of one snapshot. It is dropped before a value with another coverage is written, so it holds
/// for every later snapshot that was taken while the list is here.</remarks>
internal sealed class KnownCoverages
{
    private const int CollectionsMax = 4_096;
    private const int CoveragesMax = 8;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<byte[], Listed> _known = new(StoreKeyComparer.Instance);

    /// <summary>The newest entry that has written a coverage which was not listed.</summary>
    private LogIndex _changedAt;

    /// <summary>To be called before an entry's batch is written.</summary>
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

    /// <summary>Keeps what a reader has found, unless it may be outdated already.</summary>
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

    /// <returns>False if the snapshot has to be asked.</returns>
    public bool AllHave(ReadOnlySpan<byte> name, int index, LogIndex snapshot) =>
        _known.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out var known) && known.Since <= snapshot
        && known.Coverages.TrueForAll(coverage => Coverage.Has(coverage, index));

    private sealed record Listed(List<byte[]> Coverages, LogIndex Since);
}
