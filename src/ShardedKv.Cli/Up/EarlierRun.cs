using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using ShardedKv.Storage.Files;

namespace ShardedKv.Cli.Up;

/// <summary>
/// After a parent that was killed its nodes need a moment to stop, and hold ports and data meanwhile. Each node's process id
/// stands in <c>nX/pid</c>, so that the next start can wait for them instead of complaining.
/// </summary>
internal static class EarlierRun
{
    /// <summary>Beyond the nodes' own limit for their orderly stop.</summary>
    private static readonly TimeSpan StopTimeMax = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan NoteDelayMax = TimeSpan.FromSeconds(3);

    /// <summary>A file that cannot be written, because another program holds it, must not stop the cluster.</summary>
    public static void Note(NodePlan plan, int process, TextWriter console)
    {
        try
        {
            Patiently.Run(() => File.WriteAllText(PidFile(plan), process.ToString(CultureInfo.InvariantCulture)));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            console.WriteLine($"{plan.Name} runs as process {process}, but that cannot be noted: {failure.Message}");
        }
    }

    /// <exception cref="UpDirectoryException">A node of an earlier run goes on running.</exception>
    public static async Task WaitAsync(IReadOnlyList<NodePlan> plans, TextWriter console)
    {
        foreach (var plan in plans)
        {
            using var process = Find(plan);
            if (process is null)
            {
                continue;
            }

            await console.WriteLineAsync($"waiting: {plan.Name} of an earlier run (process {process.Id}) is still stopping").ConfigureAwait(false);
            using var time = new CancellationTokenSource(StopTimeMax);
            try
            {
                await process.WaitForExitAsync(time.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                throw new UpDirectoryException(
                    $"{plan.Name} of an earlier run is still using {plan.Directory} as process {process.Id}. "
                    + "Stop that process.");
            }
        }
    }

    /// <returns>Null when the noted process has ended; its number may belong to another program by now.</returns>
    private static Process? Find(NodePlan plan)
    {
        try
        {
            return int.TryParse(File.ReadAllText(PidFile(plan)), CultureInfo.InvariantCulture, out var number)
                && IsNode(number, plan)
                    ? Process.GetProcessById(number)
                    : null;
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException or ArgumentException
            or InvalidOperationException or Win32Exception)
        {
            return null;
        }
    }

    /// <summary>Only Linux shows a command line readily. Elsewhere, the node has started when its id was noted.
    /// </summary>
    private static bool IsNode(int number, NodePlan plan)
    {
        if (OperatingSystem.IsLinux())
        {
            return File.ReadAllText($"/proc/{number}/cmdline").Contains(plan.File, StringComparison.Ordinal);
        }

        using var process = Process.GetProcessById(number);
        return number != Environment.ProcessId
            && (File.GetLastWriteTime(PidFile(plan)) - process.StartTime).Duration() < NoteDelayMax;
    }

    private static string PidFile(NodePlan plan) => Path.Combine(plan.Directory, "pid");
}
