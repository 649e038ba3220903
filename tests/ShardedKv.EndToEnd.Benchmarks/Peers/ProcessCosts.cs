using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>What some processes and their descendants have used since they started, as Linux counts it.</summary>
/// <param name="Steps">Of a program in Go, only the allocated bytes are known.</param>
/// <param name="Resident">Bytes of memory, now.</param>
internal readonly record struct ProcessCosts(double Microseconds, StepCounts Steps, long Resident)
{
    /// <summary>Linux reports processor time in hundredths of a second.</summary>
    private const double MicrosecondsPerTick = 10_000;

    public static ProcessCosts operator +(ProcessCosts one, ProcessCosts other) => new(
        one.Microseconds + other.Microseconds, one.Steps + other.Steps, one.Resident + other.Resident);

    /// <summary>The part of <see cref="Resident"/> that is mapped program files, which processes share.</summary>
    public static long MappedBytes(int process) => 1024 * Number(File.ReadLines($"/proc/{process}/status")
        .First(line => line.StartsWith("RssFile:", StringComparison.Ordinal))["RssFile:".Length..^"kB".Length]);

    public static ProcessCosts Of(params IEnumerable<int> processes) =>
        processes.Aggregate(default(ProcessCosts), (sum, process) => sum + OfTree(process));

    /// <summary>Leaves out what the process itself has used.</summary>
    public static ProcessCosts OfChildren(int process) =>
        Of(Directory.GetDirectories($"/proc/{process}/task").SelectMany(ChildrenOf));

    public static ProcessCosts OfOne(int process)
    {
        // The fields follow the program's name, which can contain spaces. The times include children that have ended.
        var fields = File.ReadAllText($"/proc/{process}/stat").Split(") ")[^1].Split(' ');
        return new ProcessCosts(
            fields[11..15].Sum(Number) * MicrosecondsPerTick, StartupHook.CountsOf(process),
            Number(fields[21]) * Environment.SystemPageSize);
    }

    private static ProcessCosts OfTree(int process)
    {
        try
        {
            return OfOne(process) + OfChildren(process);
        }
        catch (IOException)
        {
            // It has ended, and counts for its parent.
            return default;
        }
    }

    private static int[] ChildrenOf(string thread)
    {
        try
        {
            var children = File.ReadAllText($"{thread}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries);
            return [.. children.Select(child => (int)Number(child))];
        }
        catch (IOException)
        {
            // The thread has ended, and another one has its children.
            return [];
        }
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
