using System.Diagnostics;
using ShardedKv.Cli.Bench;
using ShardedKv.EndToEnd.Benchmarks.Etcd;

namespace ShardedKv.EndToEnd.Benchmarks.Growth;

/// <summary>How speed and disk writes change as the data grows. All sizes run at once and take turns, so that their
/// ratios do not depend on how the machine changes over the time of the loading.</summary>
internal static class GrowthMeasurement
{
    public const string Ours = "RocksDB";

    private const long MemoryBytesMin = 400L << 20;

    private static readonly TimeSpan Warmup = TimeSpan.FromSeconds(6);

    public static async Task RunAsync(GrowthOptions options, string folder, TextWriter output, TextWriter progress)
    {
        Figures[] all = [.. StoresOf(options, folder).Select(store => new Figures(store))];
        try
        {
            foreach (var figures in all)
            {
                await LoadAsync(figures);
                await progress.WriteLineAsync($"{figures.Label}: loaded {figures.Loaded:n0} rows/s");
            }

            for (var round = 0; round <= options.Rounds; round++)
            {
                foreach (var figures in round % 2 == 0 ? all : all.Reverse())
                {
                    await TakeTurnAsync(figures, round == 0 ? Warmup : options.Time, counts: round > 0, progress);
                }
            }

            foreach (var figures in all)
            {
                // In the middle of writes, so that the journal has something to replay.
                await figures.Store.RunAsync(BenchOperation.Put, TimeSpan.FromSeconds(2));
                figures.Store.Dispose();
            }

            foreach (var figures in all)
            {
                figures.Restart = await figures.Store.StartAsync();
                figures.Store.Dispose();
            }

            await WriteAsync(all, options, output);
            await LimitMemoryAsync(all.Last(figures => figures.Store.Name == Ours).Store, options, output);
        }
        finally
        {
            Array.ForEach(all, figures => figures.Store.Dispose());
        }
    }

    public static IEnumerable<LoadedStore> StoresOf(GrowthOptions options, string folder)
    {
        foreach (var keys in options.Keys)
        {
            yield return Skv(Ours, SkvProcess.Program, "");
            if (keys <= options.SqliteKeysMax)
            {
                yield return options.Before is { } before
                    ? Skv("before", before, "")
                    : Skv("SQLite", SkvProcess.Program, "store.engine = sqlite");
            }

            if (keys <= options.EtcdKeysMax && options.ValueBytes == LoadedStore.DefaultValueBytes)
            {
                yield return new EtcdStore(keys, options.Nodes, At("etcd"));
            }

            SkvStore Skv(string name, string program, string settings) =>
                new(name, keys, options.Nodes, At(name), program, settings) { ValueBytes = options.ValueBytes };

            string At(string name) => Path.Combine(folder, $"{name}-{keys}");
        }
    }

    private static async Task LoadAsync(Figures figures)
    {
        var store = figures.Store;
        await store.StartAsync();
        var (since, before) = (Stopwatch.StartNew(), store.BytesWritten);
        await store.LoadAsync();
        figures.Loaded = store.Keys / since.Elapsed.TotalSeconds;
        await store.SettleAsync();
        (figures.LoadBytes, figures.OnDisk) = ((store.BytesWritten - before) / store.Keys, store.BytesOnDisk);
    }

    private static async Task TakeTurnAsync(Figures figures, TimeSpan time, bool counts, TextWriter progress)
    {
        var store = figures.Store;
        var before = store.BytesWritten;
        var puts = await store.RunAsync(BenchOperation.Put, time);
        await store.SettleAsync();
        var bytes = store.BytesWritten - before;
        var gets = await store.RunAsync(BenchOperation.Get, time / 2);
        if (counts)
        {
            figures.Puts.Add(puts);
            figures.Gets.Add(gets);
            figures.PutBytes += bytes;
        }

        await progress.WriteLineAsync(
            $"{figures.Label}: {puts.PerSecond:n0} puts/s, {bytes >> 20} MiB written, {gets.PerSecond:n0} gets/s");
    }

    private static async Task WriteAsync(Figures[] all, GrowthOptions options, TextWriter output)
    {
        await output.WriteLineAsync(
            $"{options.Nodes} nodes, 64 clients, medians of {options.Rounds} rounds; p99 is that of the worst round");
        await output.WriteLineAsync(
            $"{"",-20}{"puts/s",8}{"p99 ms",8}{"B/put",8}{"gets/s",8}{"errors",7}{"load/s",9}{"B/row",8}{"MiB",7}{"restart s",10}");
        foreach (var figures in all.OrderBy(figures => figures.Store.Name, StringComparer.Ordinal))
        {
            await output.WriteLineAsync(
                $"{figures.Label,-20}{Contest.Median(figures.Puts, run => run.PerSecond),8:n0}"
                + $"{figures.Puts.Max(run => run.LatencyMs.P99),8:n1}"
                + $"{figures.PutBytes / figures.Puts.Sum(run => run.Requests),8:n0}"
                + $"{Contest.Median(figures.Gets, run => run.PerSecond),8:n0}"
                + $"{figures.Puts.Concat(figures.Gets).Sum(run => run.Errors.Values.Sum()),7}"
                + $"{figures.Loaded,9:n0}{figures.LoadBytes,8:n0}{figures.OnDisk >> 20,7:n0}{figures.Restart.TotalSeconds,10:n1}");
        }
    }

    private static async Task LimitMemoryAsync(LoadedStore store, GrowthOptions options, TextWriter output)
    {
        var bytes = (long)store.Keys * (BenchKey.Bytes + store.ValueBytes) / 10;
        using var limit = bytes < MemoryBytesMin ? null : MemoryLimit.TryCreate(bytes);
        if (limit is null)
        {
            await output.WriteLineAsync("No run with limited memory: it needs 16,000,000 keys, and a control group.");
            return;
        }

        MemoryLimit.DropFromPageCache(store.Directory);
        using (store)
        {
            var started = await store.StartAsync(limit.Directory);
            await output.WriteLineAsync(
                $"With {bytes >> 20} MiB for the process and its page cache, it serves after {started.TotalSeconds:n1} s:");
            foreach (var operation in (BenchOperation[])[BenchOperation.Get, BenchOperation.Put, BenchOperation.Get])
            {
                await output.WriteLineAsync((await store.RunAsync(operation, 2 * options.Time)).ToText());
            }
        }
    }

    private sealed class Figures(LoadedStore store)
    {
        public LoadedStore Store => store;

        public string Label => $"{store.Name}, {store.Keys:n0}";

        public List<BenchResult> Puts { get; } = [];

        public List<BenchResult> Gets { get; } = [];

        public double Loaded { get; set; }

        public long LoadBytes { get; set; }

        public long OnDisk { get; set; }

        public long PutBytes { get; set; }

        public TimeSpan Restart { get; set; }
    }
}
