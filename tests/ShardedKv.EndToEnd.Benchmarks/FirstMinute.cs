using System.Diagnostics;
using System.Globalization;
using System.Text;
using ShardedKv.Cli.Bench;
using ShardedKv.EndToEnd.Benchmarks.Raw;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>How fast three nodes serve from their start on, under one choice of the runtime's settings.</summary>
internal static class FirstMinute
{
    public const string Usage = """
        first-minute SECONDS [NAME=VALUE]...

        Starts three nodes with these environment variables and loads them with 64 clients. Printed are the time until they are ready and what they took of
        the processor for it, and of each 5 s the puts a second, and for each second of processor time: the latter says something on a busy machine, too.
        tests/benchmarks/first-minute.sh compares choices.
        """;

    private const int Clients = 64;

    private static readonly TimeSpan Window = TimeSpan.FromSeconds(5);

    public static async Task RunAsync(int seconds, IEnumerable<(string Name, string Value)> environment, string data, TextWriter output)
    {
        // Children inherit it; this process has read its own settings already.
        foreach (var (name, value) in environment)
        {
            Environment.SetEnvironmentVariable(name, value);
        }

        var began = Stopwatch.GetTimestamp();
        await using var cluster = await RunningCluster.StartAsync(data, FreePorts.Blocks(3));
        var (ready, processor) = (Stopwatch.GetElapsedTime(began), ProcessorTime(cluster));
        await output.WriteLineAsync(string.Create(
            CultureInfo.InvariantCulture, $"ready after {ready.TotalSeconds:0.0} s and {processor.TotalSeconds:0.0} s of processor time"));

        var settings = new BenchSettings(cluster.Addresses, Clients, BenchOperation.Put, 256, 10_000, Window, TimeSpan.Zero);
        var (rates, costs) = (new StringBuilder(), new StringBuilder());
        for (var window = 0; window * Window < TimeSpan.FromSeconds(seconds); window++)
        {
            var result = await new BenchRun(
                settings, (address, value) => new RawBenchConnection(address, new SkvForm(address, value)), null)
                .RunAsync(CancellationToken.None);
            var before = processor;
            processor = ProcessorTime(cluster);
            rates.Append(CultureInfo.InvariantCulture, $" {result.PerSecond,5:0}");
            costs.Append(CultureInfo.InvariantCulture, $" {result.Requests / (processor - before).TotalSeconds,5:0}");
        }

        await output.WriteLineAsync($"    puts in each second                  {rates}\n    puts for each second of the processor{costs}");
    }

    private static TimeSpan ProcessorTime(RunningCluster cluster)
    {
        var sum = TimeSpan.Zero;
        foreach (var node in new[] { "n1", "n2", "n3" })
        {
            using var process = Process.GetProcessById(cluster.NodeProcessId(node));
            sum += process.TotalProcessorTime;
        }

        return sum;
    }
}
