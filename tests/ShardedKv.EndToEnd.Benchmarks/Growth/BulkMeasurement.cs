using System.Diagnostics;

namespace ShardedKv.EndToEnd.Benchmarks.Growth;

/// <summary>How fast the stores of <see cref="GrowthMeasurement"/> import their keys, one store after another, and how
/// fast those with RocksDB are backed up and restored.</summary>
internal static class BulkMeasurement
{
    private const int ReplicationFactor = 3;

    public static async Task RunAsync(GrowthOptions options, string folder, TextWriter output)
    {
        await output.WriteLineAsync($"{options.Nodes} nodes, rows/s");
        foreach (var store in GrowthMeasurement.StoresOf(options, folder))
        {
            var backup = Path.Combine(folder, $"backup-{store.Keys}");
            var ours = store.Name == GrowthMeasurement.Ours ? (SkvStore)store : null;
            using (store)
            {
                await store.StartAsync();
                await TimeAsync(store, "import", store.LoadAsync);
                if (ours is not null)
                {
                    await store.SettleAsync();
                    await TimeAsync(store, "backup", () => ours.RunSkvAsync("backup", "--out", backup));
                    var copies = Directory.CreateDirectory(Path.Combine(folder, "copies")).FullName;
                    await TimeAsync(store, "copy", () => Task.Run(() => Copy(backup, copies, options.Nodes)));
                    Directory.Delete(copies, recursive: true);
                }
            }

            Directory.Delete(store.Directory, recursive: true);
            if (ours is not null)
            {
                using (ours)
                {
                    await ours.StartAsync();
                    await TimeAsync(ours, "restore", () => ours.RunSkvAsync("restore", "--from", backup));
                }
            }
        }

        async Task TimeAsync(LoadedStore store, string what, Func<Task> work)
        {
            var since = Stopwatch.StartNew();
            await work();
            await output.WriteLineAsync($"{$"{store.Name}, {store.Keys:n0}",-20}{what,-8}{store.Keys / since.Elapsed.TotalSeconds,9:n0}");
        }
    }

    /// <summary>The least that any restore has to do: one durable copy of the backup's files for each replica.
    /// </summary>
    private static void Copy(string backup, string target, int nodes)
    {
        for (var replica = 0; replica < Math.Min(nodes, ReplicationFactor); replica++)
        {
            foreach (var file in Directory.GetFiles(backup))
            {
                using var from = File.OpenRead(file);
                using var to = File.Create(Path.Combine(target, $"{replica}-{Path.GetFileName(file)}"));
                from.CopyTo(to);
                to.Flush(flushToDisk: true);
            }
        }
    }
}
