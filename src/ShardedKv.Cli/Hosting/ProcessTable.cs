using System.Diagnostics;
using System.Globalization;

namespace ShardedKv.Cli.Hosting;

/// <summary>The processes of this machine. On Windows the table is empty; see <see cref="WindowsJob"/>.</summary>
internal static class ProcessTable
{
    public static IEnumerable<Row> Read() =>
        OperatingSystem.IsLinux() ? FromProc() : OperatingSystem.IsMacOS() ? FromPs() : [];

    /// <summary>macOS has no /proc.</summary>
    public static IEnumerable<Row> FromPs()
    {
        const string columns = "-A -o pid= -o ppid= -o state= -o lstart=";
        using var ps = Process.Start(new ProcessStartInfo("/bin/ps", columns) { RedirectStandardOutput = true })!;
        while (ps.StandardOutput.ReadLine() is { } line)
        {
            if (line.Split(' ', 4, StringSplitOptions.RemoveEmptyEntries) is [var own, var parent, var state, var start]
                && int.TryParse(own, CultureInfo.InvariantCulture, out var id) && id != ps.Id)
            {
                yield return new Row(
                    new Identity(id, start.Trim()), int.Parse(parent, CultureInfo.InvariantCulture), state[0] == 'Z');
            }
        }
    }

    private static IEnumerable<Row> FromProc()
    {
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            // proc_pid_stat(5): after the name come the state, the parent and, as the twentieth, the start time.
            if (int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var id)
                && Fields(folder) is [var state, var parent, ..] and { Length: >= 20 } fields)
            {
                yield return new Row(
                    new Identity(id, fields[19]), int.Parse(parent, CultureInfo.InvariantCulture), state is "Z" or "X");
            }
        }
    }

    /// <returns>None: it has ended meanwhile, or is hidden from this user.</returns>
    private static string[] Fields(string folder)
    {
        try
        {
            var text = File.ReadAllText(Path.Combine(folder, "stat"));
            return text[(text.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <param name="Started">Tells the process from a later one with the same id.</param>
    public readonly record struct Identity(int Id, string Started);

    /// <param name="HasEnded">It is a zombie, which waits for its parent to collect the exit code.</param>
    public readonly record struct Row(Identity Self, int Parent, bool HasEnded);
}
