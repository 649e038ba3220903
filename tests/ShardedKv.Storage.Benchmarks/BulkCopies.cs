using System.Buffers.Binary;
using System.Diagnostics;
using ShardedKv.Core.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Snapshots;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Benchmarks;

/// <summary>How fast a snapshot of a RocksDB store is written and installed, beside a copy of the store's files.
/// </summary>
internal static class BulkCopies
{
    private const long StoreBytes = 256L << 20;
    private const int Rounds = 3;

    private static readonly OrderedStoreOptions Options = new() { Engine = () => StoreEngine.RocksDb };

    public static void Run(string directory)
    {
        Console.WriteLine($"MiB/s for a store of {StoreBytes >> 20} MiB with random values; medians of {Rounds} rounds");
        Console.WriteLine($"{"value bytes",-12}{"copy files",12}{"write snapshot",16}{"install it",12}");
        foreach (var valueBytes in (int[])[256, 16 * 1024])
        {
            var path = Path.Combine(directory, $"{valueBytes}.db");
            Load(path, valueBytes);
            using var store = ReplicaStore.Open(path, Options);
            var rounds = Enumerable.Range(0, Rounds + 1).Select(_ => Round(store, Path.Combine(directory, "copy"))).ToArray()[1..];
            double Median(int column) => rounds.Select(round => round[column]).Order().ElementAt(Rounds / 2);
            Console.WriteLine($"{valueBytes,-12:n0}{Median(0),12:n0}{Median(1),16:n0}{Median(2),12:n0}");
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
        double[] rates =
        [
            Rate(() => CopyFiles(store.Path, folder)),
            Rate(() => snapshot = Write(store, Path.Combine(folder, "snapshot"))),
            Rate(() => Install(snapshot!, Path.Combine(folder, "store.db"))),
        ];
        snapshot!.Dispose();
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
        return SnapshotWriter.Write(held, new SnapshotId(1), new GroupId(1), path, 64 * 1024, CancellationToken.None);
    }

    private static void Install(SnapshotFile snapshot, string path)
    {
        using var staging = new SnapshotStaging(snapshot.Manifest, path, Options);
        while (!staging.IsWhole)
        {
            _ = staging.TryAdd(snapshot.Read(staging.Next));
        }

        staging.Finish();
    }

    private static double Rate(Action work)
    {
        var begun = Stopwatch.GetTimestamp();
        work();
        return (StoreBytes >> 20) / Stopwatch.GetElapsedTime(begun).TotalSeconds;
    }
}
