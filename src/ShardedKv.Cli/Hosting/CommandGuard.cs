using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.IO.Pipes;
using System.Runtime.InteropServices;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Hosting;

/// <summary>The process between <c>skv lock</c> and its command. It reads a pipe whose other end only <c>skv lock</c>
/// holds. Each byte is a signal to pass on, or reports a renewal. The guard ends the command with all its descendants
/// when the pipe closes, because <c>skv lock</c> has lost the lock or has ended, or when the renewals stop, because it
/// is paused.</summary>
/// <remarks>Rejected: PR_SET_PDEATHSIG, which .NET cannot set between fork and exec, and which would not reach the
/// command's children.</remarks>
internal sealed class CommandGuard
{
    /// <summary>The byte that reports a renewal of the lock. No signal has this number.</summary>
    public const int Renewed = 0;

    private const string Marker = "--guard-of-locked-command";

    /// <summary>The exit code of shells for a program that cannot be run.</summary>
    private const int NotFound = 127;

    /// <summary>How long after skv's report of a SIGINT the guard's own copy of that signal may arrive.</summary>
    private static readonly TimeSpan InterruptDelayMax = TimeSpan.FromSeconds(1);

    private readonly TimeSpan _lasts;
    private readonly WindowsJob? _job = WindowsJob.TryEnter();
    private long _renewedAt = WakingTime.Best.GetTimestamp();
    private int _ownInterrupts;
    private volatile bool _wasSignalled;

    private CommandGuard(TimeSpan lasts) => _lasts = lasts;

    /// <summary>Signals that end a process and are also sent to whole process groups. The guard must outlive them.
    /// The numbers are SIGUSR1, SIGUSR2 and SIGALRM.</summary>
    private static PosixSignal[] Survived =>
    [
        PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP, PosixSignal.SIGQUIT,
        .. OperatingSystem.IsLinux() ? [(PosixSignal)10, (PosixSignal)12, (PosixSignal)14] : Array.Empty<PosixSignal>(),
    ];

    /// <summary>How long the command has to end by itself: the last tenth of the lock's time.</summary>
    public static TimeSpan GraceOf(TimeSpan lasts) => lasts / 10;

    /// <param name="pipe">The handle of the pipe's reading end, which the guard inherits.</param>
    /// <param name="lasts">How long the lock lasts after each renewal.</param>
    public static ProcessStartInfo StartInfo(string pipe, TimeSpan lasts, string[] command) =>
        OwnProgram.With([Marker, pipe, lasts.ToString("c", CultureInfo.InvariantCulture), .. command]);

    /// <returns>The command's exit code; null if the arguments are not from <see cref="StartInfo"/>.</returns>
    public static Task<int>? RunIfAsked(string[] args) =>
        args is [Marker, var pipe, var time, _, ..]
        && int.TryParse(pipe, NumberStyles.None, CultureInfo.InvariantCulture, out var descriptor)
        && TimeSpan.TryParseExact(time, "c", CultureInfo.InvariantCulture, out var lasts)
            ? new CommandGuard(lasts).RunAsync(descriptor, args[3..])
            : null;

    /// <summary>With a name of its own, the guard survives a command that kills all processes named skv.</summary>
    private static void Rename()
    {
        try
        {
            if (OperatingSystem.IsLinux())
            {
                using var name = File.Open("/proc/self/comm", FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
                name.Write("lock-guard"u8);
            }
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // The guard works under its old name, too.
        }
    }

    private async Task<int> RunAsync(int descriptor, string[] command)
    {
        Rename();
        Posix.CloseOnExec(descriptor);
        var registrations = Survived.Select(signal => PosixSignalRegistration.Create(signal, Survive)).ToList();
        try
        {
            if (Posix.IsHungUp(descriptor))
            {
                return (int)ExitCode.LockTaken;
            }

            if (await StartAsync(command).ConfigureAwait(false) is not { } tree)
            {
                return NotFound;
            }

            if (OperatingSystem.IsLinux())
            {
                registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGCHLD, _ => tree.ReapOrphans()));
            }

            return await GuardAsync(tree, descriptor).ConfigureAwait(false);
        }
        finally
        {
            registrations.ForEach(registration => registration.Dispose());
        }
    }

    /// <returns>Null if the command cannot be started. The tree is never disposed: signal handlers and the thread that
    /// reads the pipe use it until this process ends.</returns>
    private async Task<ProcessTree?> StartAsync(string[] command)
    {
        try
        {
            var program = OperatingSystem.IsWindows() ? WindowsCommand.ProgramOf(command) : command[0];

            // A Ctrl-C that came before the command existed has not reached it. The count is cleared before the start,
            // because the command can run, and be interrupted, long before this thread continues.
            return new ProcessTree(
                new ProcessStartInfo(program, command[1..]) { UseShellExecute = false },
                starting: () => Volatile.Write(ref _ownInterrupts, 0));
        }
        catch (Exception failure) when (failure is Win32Exception or InvalidOperationException)
        {
            await ErrorOutput.LineAsync($"'{command[0]}' cannot be run: {failure.Message}").ConfigureAwait(false);
            return null;
        }
    }

    private async Task<int> GuardAsync(ProcessTree tree, int descriptor)
    {
        var closed = Task.Factory.StartNew(
            () => PassOnSignals(tree, descriptor),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        var expired = ExpiredAsync();
        var isExpired = await Task.WhenAny(closed, tree.Root.WaitForExitAsync(), expired).ConfigureAwait(false) == expired;

        // A command that ends by itself may leave a daemon running on purpose.
        if (closed.IsCompleted || isExpired || _wasSignalled || tree.WasKilled)
        {
            await tree.EndAsync(GraceOf(_lasts)).ConfigureAwait(false);
        }
        else
        {
            _job?.Release();
        }

        return isExpired ? (int)ExitCode.LockTaken : tree.Root.ExitCode;
    }

    /// <summary>Completes when only the grace is left of the lock's time.</summary>
    private async Task ExpiredAsync()
    {
        while (_lasts - GraceOf(_lasts) - WakingTime.Best.GetElapsedTime(Volatile.Read(ref _renewedAt))
            is { Ticks: > 0 } left)
        {
            var wait = left < WakingTime.LookMax ? left + TimeSpan.FromMilliseconds(1) : WakingTime.LookMax;
            await Task.Delay(wait).ConfigureAwait(false);
        }
    }

    /// <summary>Returns when the pipe closes.</summary>
    private void PassOnSignals(ProcessTree tree, int descriptor)
    {
        var handle = descriptor.ToString(CultureInfo.InvariantCulture);
        using var pipe = new AnonymousPipeClientStream(PipeDirection.In, handle);
        while (pipe.ReadByte() is >= 0 and var signal)
        {
            if (signal == Renewed)
            {
                Volatile.Write(ref _renewedAt, WakingTime.Best.GetTimestamp());
                continue;
            }

            _wasSignalled = true;
            if (signal != Posix.Interrupt)
            {
                tree.Signal(signal);
            }
            else if (!TakeOwnInterrupt() || !(OperatingSystem.IsWindows() || Posix.SharesProcessGroup(tree.Root.Id)))
            {
                tree.Interrupt();
            }
        }
    }

    /// <summary>A terminal sends Ctrl-C to the whole process group, so a SIGINT that reached the guard has reached the
    /// command, too. It must not get a second one, which many programs take as an order to quit at once.</summary>
    private bool TakeOwnInterrupt()
    {
        // Reports of renewals are not read meanwhile, so the wait has to end well before the lock does.
        var delay = _lasts / 3 < InterruptDelayMax ? _lasts / 3 : InterruptDelayMax;
        var hasArrived = SpinWait.SpinUntil(() => Volatile.Read(ref _ownInterrupts) > 0, delay);
        if (hasArrived)
        {
            Interlocked.Decrement(ref _ownInterrupts);
        }

        return hasArrived;
    }

    private void Survive(PosixSignalContext context)
    {
        context.Cancel = true;
        _wasSignalled = true;
        if (context.Signal == PosixSignal.SIGINT)
        {
            Interlocked.Increment(ref _ownInterrupts);
        }
    }
}
