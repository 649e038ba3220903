using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Actors.Tests.Integrity;

/// <summary>Rewrites the stores of a node that is stopped, with one value changed: sound for every checksum, and not what the log made.</summary>
internal static class AlteredStore
{
    public static void Alter(string dataDirectory, byte[] from, byte[] to)
    {
        Assert.Equal(1, InUse(dataDirectory).Count(file => Rewrite(file, from, to)));
    }

    /// <summary>In a long value that begins so, as a disk would.</summary>
    public static void FlipBit(string dataDirectory, byte[] value) => Assert.Equal(1, FilesOfRows(dataDirectory).Count(file =>
    {
        var bytes = File.ReadAllBytes(file);
        var at = bytes.AsSpan().LastIndexOf(value);
        if (at >= 0)
        {
            bytes[at + value.Length + 100] ^= 0x10;
            File.WriteAllBytes(file, bytes);
        }

        return at >= 0;
    }));

    /// <summary>The paths that the stores began with.</summary>
    public static IReadOnlyList<string> In(string dataDirectory) =>
        [.. Directory.GetDirectories(Path.Combine(dataDirectory, "stores")).Select(replica => Path.Combine(replica, "store.db"))];

    /// <summary>Whether a row of data ends with this.</summary>
    public static bool Holds(string dataDirectory, byte[] value) => In(dataDirectory).Any(first =>
    {
        using var store = ReplicaStore.Open(ReplicaFiles.Open(first).Store, new OrderedStoreOptions());
        using var snapshot = store.Snapshot();
        return snapshot.Scan(new byte[] { 1 }, new byte[] { 2 }).Any(row => row.Value.Span.EndsWith(value));
    });

    public static IEnumerable<string> InUse(string dataDirectory) =>
        In(dataDirectory).Select(first => ReplicaFiles.Open(first).Store);

    private static IEnumerable<string> FilesOfRows(string dataDirectory) =>
        InUse(dataDirectory).SelectMany(store => File.Exists(store) ? [store] : Directory.GetFiles(store, "*.sst"));

    private static bool Rewrite(string file, byte[] from, byte[] to)
    {
        var altered = false;
        var other = file + ".altered";
        using (var store = ReplicaStore.Open(file, new OrderedStoreOptions()))
        using (var snapshot = store.Snapshot())
        using (var load = StoreBulkLoad.Create(other, new OrderedStoreOptions { Engine = () => store.Engine }))
        {
            foreach (var (key, row) in snapshot.Scan(new byte[] { 0 }, new byte[] { 2 }))
            {
                var hit = key.Span[0] == 1 && row.Span.EndsWith(from);
                load.Add(key.Span, hit ? [.. row.Span[..^from.Length], .. to] : row.Span);
                altered |= hit;
            }

            load.Finish(snapshot.Applied);
        }

        StorePaths.Delete(file);
        Directory.Move(other, file);
        return altered;
    }
}
