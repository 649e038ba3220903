using System.Collections;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Backups.Restoring;

/// <summary>Where the keys of a backup's file lie in a cluster that looks at another part of them: few of them elsewhere than in the file's own range, and mostly none.</summary>
/// <param name="hashing">Of the backup's cluster.</param>
internal sealed class OtherPlaces(KeyHashing hashing)
{
    /// <summary>Of the ring of shards, as many as a cluster can have shards at most.</summary>
    private const int Sectors = 4096;
    private const long SectorSize = RoutingRange.EndMax / Sectors;

    private readonly KeyHashing _other = hashing == KeyHashing.Tag ? KeyHashing.WholeKey : KeyHashing.Tag;
    private readonly BitArray _sectors = new(Sectors);

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Saw(ReadOnlySpan<BackupRow> rows)
    {
        foreach (ref readonly var row in rows)
        {
            if (RoutingKey.Of(row.Key.Span, _other) is var place && place != RoutingKey.Of(row.Key.Span, hashing))
            {
                _sectors[(int)(place.Value / SectorSize)] = true;
            }
        }
    }

    /// <returns>False: no key of the file is in <paramref name="range"/> by that part alone.</returns>
    public bool MayReach(RoutingRange range)
    {
        for (var sector = range.First / SectorSize; sector * SectorSize < range.End; sector++)
        {
            if (_sectors[(int)sector])
            {
                return true;
            }
        }

        return false;
    }
}
