using System.Buffers.Binary;
using System.Diagnostics;
using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Storage.Snapshots;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Benchmarks;

/// <summary>How fast a snapshot of a RocksDB store is created and installed, as a checkpoint and as rows, beside a
/// copy of the store's files.</summary>
internal static class BulkCopies
{
    private const long StoreBytes = 256L << 20;
    private const int Rounds = 3;
    private const int ChunkBytes = 64 * 1024;

    private static readonly OrderedStoreOptions Options = new() { Engine = () => StoreEngine.RocksDb };

    public static void Run(string directory)
    {
        Console.WriteLine($"MiB/s for a store of {StoreBytes >> 20} MiB with random values; medians of {Rounds} rounds");
        Console.WriteLine($"{"value bytes",-12}{"copy files",12}{"checkpoint",12}{"install it",12}{"write rows",12}{"install them",14}");
        foreach (var valueBytes in (int[])[256, 16 * 1024])
        {
            var path = Path.Combine(directory, $"{valueBytes}.db");
            Load(path, valueBytes);
            using var store = ReplicaStore.Open(path, Options);
            var rounds = Enumerable.Range(0, Rounds + 1).Select(_ => Round(store, Path.Combine(directory, "copy"))).ToArray()[1..];
            double Median(int column) => rounds.Select(round => round[column]).Order().ElementAt(Rounds / 2);
            Console.WriteLine($"{valueBytes,-12:n0}{Median(0),12:n0}{Median(1),12:n0}{Median(2),12:n0}{Median(3),12:n0}{Median(4),14:n0}");
        }
    }

    private static void Load(string path, int valueBytes)
    {
        using var load = StoreBulkLoad.Create(path, Options);
        var (key, value) = (new byte[32], new byte[valueBytes]);
        for (var row = 0L; load.Bytes < StoreBytes; row++)
        {
            BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(24), row);
            Random.Shared.NextBytes(value);
            load.Add(key, value);
        }

        load.Finish(new LogPosition(new LogIndex(1), new Term(1)));
    }

    private static double[] Round(ReplicaStore store, string folder)
    {
        Directory.CreateDirectory(folder);
        SnapshotFile? snapshot = null;
        CheckpointSnapshot? checkpoint = null;
        double[] rates =
        [
            Rate(() => CopyFiles(store.Path, folder)),
            Rate(() => checkpoint = CheckpointSnapshot.Create(
                store, new SnapshotId(1), new GroupId(1), Path.Combine(folder, "checkpoint"), ChunkBytes, CancellationToken.None)),
            Rate(() => Install(checkpoint!, new CheckpointStaging(checkpoint!.Manifest, Path.Combine(folder, "files.db"), Options))),
            Rate(() => snapshot = Write(store, Path.Combine(folder, "snapshot"))),
            Rate(() => Install(snapshot!, new SnapshotStaging(snapshot!.Manifest, Path.Combine(folder, "rows.db"), Options))),
        ];
        snapshot!.Dispose();
        checkpoint!.Dispose();
        Directory.Delete(folder, recursive: true);
        return rates;
    }

    private static void CopyFiles(string from, string to)
    {
        foreach (var file in Directory.GetFiles(from, "*.sst"))
        {
            using var source = File.OpenRead(file);
            using var copy = File.Create(Path.Combine(to, Path.GetFileName(file)));
            source.CopyTo(copy, 1 << 20);
            copy.Flush(flushToDisk: true);
        }
    }

    private static SnapshotFile Write(ReplicaStore store, string path)
    {
        using var held = store.LongSnapshot();
        return SnapshotWriter.Write(held, new SnapshotId(1), new GroupId(1), path, ChunkBytes, CancellationToken.None);
    }

    private static void Install(ISnapshotChunks snapshot, ISnapshotStaging staging)
    {
        using (staging)
        {
            for (var chunk = 0; chunk < snapshot.Manifest.Chunks; chunk++)
            {
                _ = staging.TryAdd(snapshot.Read(chunk));
            }

            staging.Finish();
        }
    }

    private static double Rate(Action work)
    {
        var begun = Stopwatch.GetTimestamp();
        work();
        return (StoreBytes >> 20) / Stopwatch.GetElapsedTime(begun).TotalSeconds;
    }
}
