using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace ShardedKv.Cli.Hosting;

/// <summary>A command and the processes that it has started. A shell that ends leaves its children running, and then nothing says any more that they were its own: they are noted before it is
/// told to end. Only Linux says which they are; elsewhere the command alone is known.</summary>
/// <remarks>Rejected: a process group of the command's own, which would take the terminal and Ctrl-C from it.</remarks>
internal sealed class ProcessTree(Process command)
{
    public const int HangUp = 1;
    public const int Terminate = 15;

    private const int Kill = 9;

    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private readonly HashSet<Started> _noted = [];

    /// <summary>To the command alone, which may pass it on as it pleases.</summary>
    public void Signal(int signal)
    {
        Descendants();
        if (command.HasExited)
        {
            return;
        }

        if (OperatingSystem.IsWindows())
        {
            command.Kill(entireProcessTree: true);
        }
        else
        {
            _ = Send(command.Id, signal);
        }
    }

    /// <summary>Ends the command and its descendants; of a command that has ended, those that were there at a signal.</summary>
    /// <param name="grace">How long they have to end by themselves.</param>
    public async Task EndAsync(TimeSpan grace)
    {
        Signal(Terminate);
        Array.ForEach(Descendants(), process => _ = Send(process, Terminate));
        var began = Stopwatch.GetTimestamp();
        while ((!command.HasExited || Descendants().Length > 0) && Stopwatch.GetElapsedTime(began) < grace)
        {
            await Task.Delay(LookPause).ConfigureAwait(false);
        }

        Array.ForEach(Descendants(), process => _ = Send(process, Kill));
        command.Kill(entireProcessTree: true);
        await command.WaitForExitAsync().ConfigureAwait(false);
    }

    /// <summary>Those that run now, of the command and of all that were noted; they are noted, too.</summary>
    private int[] Descendants()
    {
        lock (_gate)
        {
            if (!OperatingSystem.IsLinux() || (command.HasExited && _noted.Count == 0))
            {
                return [];
            }

            var running = Running().ToArray();
            _noted.IntersectWith(running.Select(process => process.Self));
            var children = running.ToLookup(process => process.Parent, process => process.Self);
            var parents = new Queue<int>(_noted.Select(process => process.Id).Concat(command.HasExited ? [] : [command.Id]));
            while (parents.TryDequeue(out var parent))
            {
                foreach (var child in children[parent].Where(_noted.Add))
                {
                    parents.Enqueue(child.Id);
                }
            }

            return [.. _noted.Select(process => process.Id)];
        }
    }

    /// <summary>Without those that have ended and wait for their parent to ask.</summary>
    private static IEnumerable<(Started Self, int Parent)> Running()
    {
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            // proc_pid_stat(5): behind the name stand the state, the parent, and as the twentieth the time of the start.
            if (int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var id) && Fields(folder) is [not ("Z" or "X"), var parent, ..] and { Length: >= 20 } fields)
            {
                yield return (new Started(id, fields[19]), int.Parse(parent, CultureInfo.InvariantCulture));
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

    [DllImport("libc", EntryPoint = "kill")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int Send(int process, int signal);

    /// <param name="At">Tells it from a later process with the same id.</param>
    private readonly record struct Started(int Id, string At);
}
