using System.ComponentModel;
using System.IO.Pipes;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Hosting;

/// <summary>A command that may only run while a lock is held. It runs under a <see cref="CommandGuard"/>, which ends
/// it if this process dies; if the guard dies, this process ends it.</summary>
internal sealed class LockedCommand(string[] command, CommandSignals signals)
{
    private const string TokenVariable = "SKV_LOCK_TOKEN";

    /// <summary>How much longer than the command's grace this process waits for the guard to end the command.</summary>
    private static readonly TimeSpan GuardDelayMax = TimeSpan.FromSeconds(1);

    /// <summary>Signals and renewals are reported on different threads. If two of them write to a new pipe at once, the
    /// pipe can close, and the guard then ends the command.</summary>
    private readonly Lock _sending = new();

    /// <param name="lasts">How long the lock lasts after each renewal.</param>
    /// <returns>What to exit with.</returns>
    public async Task<int> RunAsync(HeldLock held, TimeSpan lasts)
    {
        using var pipe = new AnonymousPipeServerStream(PipeDirection.Out, HandleInheritability.Inheritable);
        var start = CommandGuard.StartInfo(pipe.GetClientHandleAsString(), lasts, command);
        start.Environment[TokenVariable] = held.Token.ToString();
        try
        {
            using var guard = new ProcessTree(start);
            pipe.DisposeLocalCopyOfClientHandle();
            signals.PassOn(signal => Send(pipe, signal));
            held.Renewed += () => Send(pipe, CommandGuard.Renewed);
            return await WaitAsync(guard, pipe, CommandGuard.GraceOf(lasts), held).ConfigureAwait(false);
        }
        catch (Win32Exception failure)
        {
            await ErrorOutput.LineAsync($"The process that guards the command failed: {failure.Message}")
                .ConfigureAwait(false);
            return (int)ExitCode.Failed;
        }
    }

    /// <summary>Whatever has to end has ended when this returns, and only then is the lock released.</summary>
    private async Task<int> WaitAsync(ProcessTree guard, Stream pipe, TimeSpan grace, HeldLock held)
    {
        try
        {
            await guard.Root.WaitForExitAsync(held.Lost).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The message comes last, because writing it can block.
            await pipe.DisposeAsync().ConfigureAwait(false);
            await Task.WhenAny(
                guard.Root.WaitForExitAsync(CancellationToken.None),
                Task.Delay(grace + GuardDelayMax, CancellationToken.None)).ConfigureAwait(false);
            await guard.EndAsync(TimeSpan.Zero).ConfigureAwait(false);
            var cause = held.WasTakenAway
                ? "The lock was taken away, for example with 'skv break-lock'"
                : "The lock could not be renewed in time and another client may acquire it";
            await ErrorOutput.LineAsync($"{cause}, so the command is being stopped.").ConfigureAwait(false);
            return (int)ExitCode.LockTaken;
        }

        if (guard.WasKilled || signals.HasPassedOn)
        {
            await guard.EndAsync(grace).ConfigureAwait(false);
        }

        return guard.Root.ExitCode;
    }

    private void Send(Stream pipe, int message)
    {
        try
        {
            lock (_sending)
            {
                pipe.WriteByte((byte)message);
            }
        }
        catch (Exception closed) when (closed is IOException or ObjectDisposedException)
        {
            // The command has ended, or is being ended.
        }
    }
}
