using System.Diagnostics;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Benchmarks;

/// <summary>What it costs that each replica has its own store: the same writes go to the stores of so many groups, and
/// to one store that they would share. Linux only.</summary>
internal static class ManyStores
{
    private const int Writes = 300_000;
    private const int RowsPerBatch = 4;

    public static async Task Run(string directory, int groups)
    {
        Console.WriteLine($"{Writes:n0} writes of 256 bytes for {groups:n0} groups");
        Console.WriteLine($"{"",-26}{"writes/s",10}{"bytes/write",13}{"open ms",9}{"descriptors",13}{"native MiB",12}");
        await Measure(directory, StoreEngine.RocksDb, groups, stores: 1);
        await Measure(directory, StoreEngine.RocksDb, groups, stores: groups);
        await Measure(directory, StoreEngine.Sqlite, groups, stores: groups);
    }

    private static async Task Measure(string directory, StoreEngine engine, int groups, int stores)
    {
        var options = new OrderedStoreOptions
        {
            Engine = () => engine,
            RocksDbMemtableAgeMax = TimeSpan.FromSeconds(30),
            Memory = new StoreMemory(256 << 20, 128 << 20),
        };
        var (descriptors, memory) = (Descriptors(), NativeBytes());
        var opened = Open();
        var (begun, bytes) = (Stopwatch.GetTimestamp(), EngineComparison.DeviceBytesWritten());
        for (var done = 0; done < Writes; done += RowsPerBatch)
        {
            var group = Random.Shared.Next(groups);
            var store = opened[group % stores];
            var batch = new StoreBatch(new LogPosition(store.Applied.Index.Next(), new Term(1)));
            for (var i = 0; i < RowsPerBatch; i++)
            {
                var value = new byte[256];
                Random.Shared.NextBytes(value);
                batch.Put([2, .. BitConverter.GetBytes(group), .. value[..16]], value);
            }

            store.Write(batch);
        }

        await Task.WhenAll(opened.Select(store => store.FlushAsync()));
        var rate = Writes / Stopwatch.GetElapsedTime(begun).TotalSeconds;
        bytes = (EngineComparison.DeviceBytesWritten() - bytes) / Writes;
        (descriptors, memory) = (Descriptors() - descriptors, NativeBytes() - memory);
        Array.ForEach(opened, store => store.Dispose());

        begun = Stopwatch.GetTimestamp();
        opened = Open();
        var opening = Stopwatch.GetElapsedTime(begun).TotalMilliseconds;
        Array.ForEach(opened, store => store.Dispose());
        Console.WriteLine(
            $"{$"{engine}, {stores:n0} stores",-26}{rate,10:n0}{bytes,13:n0}{opening,9:n0}{descriptors,13:n0}{memory >> 20,12:n0}");

        ReplicaStore[] Open() =>
        [
            .. Enumerable.Range(0, stores)
                .Select(number => ReplicaStore.Open(Path.Combine(directory, $"{engine}-{stores}-{number}.db"), options)),
        ];
    }

    private static int Descriptors() => Directory.GetFileSystemEntries("/proc/self/fd").Length;

    private static long NativeBytes()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        return Environment.WorkingSet - GC.GetGCMemoryInfo().TotalCommittedBytes;
    }
}
