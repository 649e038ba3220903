using System.Diagnostics;
using ShardedKv.Storage.Stores;
using ShardedKv.Storage.Tests.Stores;

namespace ShardedKv.Storage.Tests.RocksDb;

/// <summary>What the tests of RocksDB stores have in common.</summary>
internal static class RocksStores
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Flushes only when asked to, or when a memtable is full.</summary>
    public static OrderedStoreOptions Options =>
        new() { Engine = () => StoreEngine.RocksDb, MemtableAgeMax = TimeSpan.FromHours(1) };

    public static string TextNow(ReplicaStore store)
    {
        using var snapshot = store.Snapshot();
        return StoreModel.Text(snapshot);
    }

    /// <summary>Text that hardly compresses.</summary>
    public static string Noise(Random random, int length) => random.GetHexString(length);

    public static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var entry in Directory.GetFileSystemEntries(from))
        {
            var copy = Path.Combine(to, Path.GetFileName(entry));
            if (Directory.Exists(entry))
            {
                Copy(entry, copy);
            }
            else if (Path.GetFileName(entry) != "LOCK" && !entry.EndsWith("-shm", StringComparison.Ordinal))
            {
                File.Copy(entry, copy);
            }
        }
    }

    /// <summary>Wine still lists the deleted second name of an open file, which takes no room.</summary>
    public static long BytesOnDisk(string store) => new DirectoryInfo(store).EnumerateFiles()
        .Sum(file => file.Exists && !file.Name.StartsWith("link-", StringComparison.Ordinal) ? file.Length : 0);

    public static async Task UntilAsync(Func<bool> holds, Func<string> otherwise)
    {
        var since = Stopwatch.StartNew();
        while (!holds())
        {
            Assert.True(since.Elapsed < Patience, otherwise());
            await Task.Delay(10);
        }
    }
}
