using System.Diagnostics;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Hosting;

/// <summary>A child process and all processes that descend from it. This process adopts those whose parent has ended,
/// so none can leave the tree. That needs Linux. On macOS, such a process is known only if it was seen before.
/// </summary>
/// <remarks>Rejected: a process group of the child's own, which would take the terminal and Ctrl-C from it.</remarks>
internal sealed class ProcessTree : IDisposable
{
    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(10);

    /// <summary>How long to wait for killed processes. Those of another user cannot be killed.</summary>
    private static readonly TimeSpan KillTimeMax = TimeSpan.FromSeconds(2);

    /// <summary>Children that a shell started before it ran <c>exec skv</c>.</summary>
    private readonly HashSet<ProcessTable.Identity> _foreign;

    /// <summary>The descendants at the last look. The set is replaced, and never changed.</summary>
    private volatile HashSet<ProcessTable.Identity> _seen = [];

    /// <param name="starting">Is called at the last moment before the child exists.</param>
    /// <exception cref="System.ComponentModel.Win32Exception">The program cannot be started.</exception>
    public ProcessTree(ProcessStartInfo start, Action? starting = null)
    {
        _foreign = [.. ProcessTable.Read().Where(row => row.Parent == Environment.ProcessId).Select(row => row.Self)];
        Posix.AdoptOrphans();
        starting?.Invoke();
        Root = Process.Start(start)!;
    }

    public Process Root { get; }

    /// <summary>The root has ended with a code that says that a signal killed it, so it could not clean up.</summary>
    public bool WasKilled => Root.HasExited && Root.ExitCode is > 128 and <= 128 + 64;

    /// <summary>Signals the root alone, which may pass it on as it pleases.</summary>
    public void Signal(int signal)
    {
        if (Root.HasExited)
        {
            return;
        }

        if (OperatingSystem.IsWindows())
        {
            Root.Kill(entireProcessTree: true);
        }
        else
        {
            // The signal may turn the root's children into orphans.
            _ = OperatingSystem.IsMacOS() ? Descendants() : [];
            Posix.Signal(Root.Id, signal);
        }
    }

    /// <summary>Acts like Ctrl-C: a shell heeds SIGINT only if the program that it waits for gets it, too.</summary>
    public void Interrupt()
    {
        var job = Descendants().Where(Posix.SharesProcessGroup).ToArray();
        Signal(Posix.Interrupt);
        Array.ForEach(job, process => Posix.Signal(process, Posix.Interrupt));
    }

    /// <summary>Collects adopted processes that have ended, so that a long command does not pile up zombies.</summary>
    public void ReapOrphans()
    {
        foreach (var row in ProcessTable.Read())
        {
            if (row.HasEnded && row.Parent == Environment.ProcessId && row.Self.Id != Root.Id)
            {
                Posix.Reap(row.Self.Id);
            }
        }
    }

    /// <summary>Ends the root and its descendants, first with SIGTERM and then with SIGKILL.</summary>
    /// <param name="grace">How long they have to end by themselves.</param>
    public async Task EndAsync(TimeSpan grace)
    {
        Signal(Posix.Terminate);
        Array.ForEach(Descendants(), process => Posix.Signal(process, Posix.Terminate));
        var waiting = Stopwatch.StartNew();
        while ((!Root.HasExited || Descendants().Length > 0) && waiting.Elapsed < grace)
        {
            await Task.Delay(LookPause).ConfigureAwait(false);
        }

        if (!OperatingSystem.IsLinux())
        {
            Root.Kill(entireProcessTree: true);
        }

        // Repeated, because a process can start another one between the look and the signal.
        Signal(Posix.Kill);
        waiting.Restart();
        while (Descendants() is { Length: > 0 } left && waiting.Elapsed < KillTimeMax)
        {
            Array.ForEach(left, process => Posix.Signal(process, Posix.Kill));
            await Task.Delay(LookPause).ConfigureAwait(false);
        }

        await Root.WaitForExitAsync().ConfigureAwait(false);
    }

    /// <inheritdoc />
    public void Dispose() => Root.Dispose();

    /// <summary>Those that run now, without the root.</summary>
    private int[] Descendants()
    {
        var children = ProcessTable.Read().Where(row => !_foreign.Contains(row.Self)).ToLookup(row => row.Parent);
        var found = children.SelectMany(rows => rows).Where(row => _seen.Contains(row.Self)).ToHashSet();
        var parents = new Queue<int>([Environment.ProcessId, .. found.Select(row => row.Self.Id)]);
        while (parents.TryDequeue(out var parent))
        {
            foreach (var child in children[parent].Where(found.Add))
            {
                parents.Enqueue(child.Self.Id);
            }
        }

        _seen = [.. found.Select(row => row.Self)];
        return [.. found.Where(row => !row.HasEnded && row.Self.Id != Root.Id).Select(row => row.Self.Id)];
    }
}
