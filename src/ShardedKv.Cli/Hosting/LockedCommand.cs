using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Hosting;

/// <summary>A command that may only run while a lock is held.</summary>
internal sealed class LockedCommand(string[] command, CommandSignals signals)
{
    private const string TokenVariable = "SKV_LOCK_TOKEN";

    // As shells have them.
    private const int NotFound = 127;
    private const int Terminate = 15;
    private const int HangUp = 1;

    /// <param name="grace">How long the command has to end by itself once the lock is lost.</param>
    /// <returns>What to exit with.</returns>
    public async Task<int> RunAsync(HeldLock held, TimeSpan grace)
    {
        var start = new ProcessStartInfo(command[0], command[1..]) { UseShellExecute = false };
        start.Environment[TokenVariable] = held.Token.ToString();
        using var process = new Process { StartInfo = start };
        try
        {
            process.Start();
        }
        catch (Win32Exception failure)
        {
            await Console.Error.WriteLineAsync($"skv: '{command[0]}' cannot be run: {failure.Message}").ConfigureAwait(false);
            return NotFound;
        }

        signals.PassOn(signal => Signal(process, signal == PosixSignal.SIGHUP ? HangUp : Terminate));
        try
        {
            await process.WaitForExitAsync(held.Lost).ConfigureAwait(false);
            return process.ExitCode;
        }
        catch (OperationCanceledException)
        {
            await Console.Error.WriteLineAsync("skv: The lock could not be renewed in time, and somebody else may get it; the command is ended.").ConfigureAwait(false);
        }

        Signal(process, Terminate);
        using var end = new CancellationTokenSource(grace);
        try
        {
            await process.WaitForExitAsync(end.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None).ConfigureAwait(false);
        }

        return (int)ExitCode.LockTaken;
    }

    private static void Signal(Process process, int signal)
    {
        if (process.HasExited)
        {
            return;
        }

        if (OperatingSystem.IsWindows())
        {
            process.Kill();
        }
        else
        {
            _ = Send(process.Id, signal);
        }
    }

    [DllImport("libc", EntryPoint = "kill")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int Send(int process, int signal);
}
