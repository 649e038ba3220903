using System.Runtime.CompilerServices;
using ShardedKv.Engine.Store;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.RocksDb;

/// <summary>Divides the sorted runs of a flush into table files, and writes those.</summary>
/// <remarks>A file with the rows of one shard overlaps nothing, so it goes straight to the last level, where no
/// compaction rewrites it. Nothing merges the files of that level either, so shards with few rows share one file,
/// which is compacted like that of any other flush.</remarks>
internal static class RunFiles
{
    private const long OwnFileBytesMin = 1 << 20;

    /// <summary>For each key space. It keeps the files of a flush within <see cref="FlushFiles.CountMax"/>.</summary>
    private const int OwnFilesMax = 32;

    /// <summary>Returns the files in the order of their ingestion.</summary>
    public static List<RunFile> Of(Memtable table)
    {
        if (table.Runs.IsEmpty)
        {
            return [];
        }

        // A deleted range covers a whole shard, and is newer than the runs in it.
        var deleted = KeyRanges.None.With(table.DeletedRangesAt(long.MaxValue));
        SortedRun[] runs = [.. table.Runs.All.Where(run => deleted.Containing(run.Range.First) is null)];
        var (own, shared) = (new List<RunFile>(), new List<RunFile>());
        foreach (var space in (KeySpace[])[KeySpace.Rows, KeySpace.Large])
        {
            var (rest, ownMax) = (new List<SortedRun>(), own.Count + OwnFilesMax);
            foreach (var shard in runs.GroupBy(run => run.Prefix, StoreKeyComparer.Instance))
            {
                var bytes = shard.Sum(run => BytesIn(space, run));
                if (bytes >= OwnFileBytesMin && own.Count < ownMax)
                {
                    own.Add(new RunFile(space, [.. shard], IsShared: false));
                }
                else if (bytes > 0)
                {
                    rest.AddRange(shard);
                }
            }

            if (rest.Count > 0)
            {
                shared.Add(new RunFile(space, rest, IsShared: true));
            }
        }

        return [.. own, .. shared];
    }

    private static long BytesIn(KeySpace space, SortedRun run)
    {
        if (!RocksRows.IsLarge(run.RowBytesMax))
        {
            return space == KeySpace.Rows ? run.Bytes : 0;
        }

        var bytes = 0L;
        for (var place = 0; place < run.Count; place++)
        {
            var rowBytes = run.RowBytesAt(place);
            bytes += RocksRows.IsLarge(rowBytes) ? (space == KeySpace.Large ? rowBytes : RocksRows.HeadBytes)
                : space == KeySpace.Rows ? run.Prefix.Length + run.KeyAt(place).Length + rowBytes
                : 0;
        }

        return bytes;
    }
}

/// <summary>One table file with what some sorted runs have in one key space.</summary>
internal sealed record RunFile(KeySpace Space, List<SortedRun> Runs, bool IsShared)
{
    /// <summary>Large values have few keys, so the options of a flush suit their files too.</summary>
    public bool IsLikeFlush => IsShared || Space == KeySpace.Large;

    /// <param name="state">The state after the flush. Every flush writes it, so a file that has it overlaps the earlier
    /// ones and stays above the last level.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void WriteTo(TableFile file, RocksState state)
    {
        if (IsShared)
        {
            file.PutState(state);
        }

        byte[] keyBuffer = [], rowBuffer = [];
        foreach (var run in Runs)
        {
            for (var place = 0; place < run.Count; place++)
            {
                if (Space == KeySpace.Rows || RocksRows.IsLarge(run.RowBytesAt(place)))
                {
                    file.PutValue(Space, run.StoredKeyAt(place, ref keyBuffer), run.RowAt(place, ref rowBuffer));
                }
            }
        }
    }
}
