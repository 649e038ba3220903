using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Hosting;

/// <summary>A command that may only run while a lock is held.</summary>
internal sealed class LockedCommand(string[] command, CommandSignals signals)
{
    private const string TokenVariable = "SKV_LOCK_TOKEN";

    // As shells have it.
    private const int NotFound = 127;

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

        var tree = new ProcessTree(process);
        signals.PassOn(signal => tree.Signal(signal == PosixSignal.SIGHUP ? ProcessTree.HangUp : ProcessTree.Terminate));
        try
        {
            await process.WaitForExitAsync(held.Lost).ConfigureAwait(false);
            return process.ExitCode;
        }
        catch (OperationCanceledException)
        {
            await Console.Error.WriteLineAsync("skv: The lock could not be renewed in time, and somebody else may get it; the command is ended.").ConfigureAwait(false);
            return (int)ExitCode.LockTaken;
        }
        finally
        {
            // Before the lock is released.
            await tree.EndAsync(grace).ConfigureAwait(false);
        }
    }
}
