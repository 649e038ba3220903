using System.Diagnostics.Metrics;
using System.Globalization;
using System.Runtime;
using System.Runtime.InteropServices;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>What a .NET process has done since its start.</summary>
/// <param name="Allocated">Bytes.</param>
/// <param name="Switches">How often one of its threads has left a core.</param>
internal readonly record struct StepCounts(
    long Allocated, long Entries, long Syncs, long Switches, long RowsRead, long RowsWritten, TimeSpan Compiling)
{
    public const string SyncsName = "shardedkv.log.batches";

    /// <summary>The numbers in Linux's rusage, of which the last two are the switches.</summary>
    private const int UsageFields = 18;

    public static StepCounts operator +(StepCounts one, StepCounts other) => new(
        one.Allocated + other.Allocated, one.Entries + other.Entries, one.Syncs + other.Syncs,
        one.Switches + other.Switches, one.RowsRead + other.RowsRead, one.RowsWritten + other.RowsWritten,
        one.Compiling + other.Compiling);

    public static StepCounts OfThisProcess()
    {
        var usage = new long[UsageFields];
        _ = GetUsage(0, usage);
        var sums = new Dictionary<string, long>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument is ObservableCounter<long>
                && instrument.Name.StartsWith("shardedkv.", StringComparison.Ordinal))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>(
            (instrument, value, _, _) => sums[instrument.Name] = sums.GetValueOrDefault(instrument.Name) + value);
        listener.Start();
        listener.RecordObservableInstruments();
        return new(
            GC.GetTotalAllocatedBytes(precise: true), sums.GetValueOrDefault("shardedkv.entries.applied"),
            sums.GetValueOrDefault(SyncsName), usage[^1] + usage[^2],
            sums.GetValueOrDefault("shardedkv.store.rows.read"),
            sums.GetValueOrDefault("shardedkv.store.rows.written"), JitInfo.GetCompilationTime());
    }

    /// <summary>The TCP segments with data that the whole machine has sent. On loopback, that is one for each send.
    /// </summary>
    public static long SendsSoFar() => File.ReadLines("/proc/net/netstat").Take(2).ToList() is [var names, var values]
        ? long.Parse(values.Split(' ')[names.Split(' ').IndexOf("TCPOrigDataSent")], CultureInfo.InvariantCulture)
        : 0;

    [DllImport("libc", EntryPoint = "getrusage")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int GetUsage(int who, [Out] long[] usage);
}
