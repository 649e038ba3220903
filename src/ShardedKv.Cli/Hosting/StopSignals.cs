using System.Runtime.InteropServices;
using System.Threading.Channels;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Hosting;

/// <summary>Turns the ways in which a process is asked to end into one task, and tells them from requests to reload.
/// </summary>
/// <remarks>SIGHUP can mean either. A process that runs in a terminal gets it when the terminal is closed. Any other
/// process gets it from a script that has renewed a certificate or rotated a log.</remarks>
internal sealed class StopSignals : IDisposable
{
    private readonly TaskCompletionSource<string> _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<PosixSignalRegistration> _registrations = [];

    /// <summary>One reload serves all requests that came before it began, so at most one request waits.</summary>
    private readonly Channel<bool> _reloads = Channel.CreateBounded<bool>(1);

    private StopSignals()
    {
    }

    /// <summary>Completes at the first signal, with what happened in words; never fails.</summary>
    public Task<string> Stopped => _stopped.Task;

    /// <param name="interrupt">False: neither Ctrl-C nor a closed terminal stops the process. A terminal signals the
    /// whole process group, and the children of <c>skv up</c> end when the parent tells them.</param>
    public static StopSignals Listen(bool interrupt)
    {
        var signals = new StopSignals();
        signals.Register(PosixSignal.SIGTERM, () => signals.Stop(PosixSignal.SIGTERM));
        signals.Register(PosixSignal.SIGINT, interrupt ? () => signals.Stop(PosixSignal.SIGINT) : null);
        var isInTerminal = OperatingSystem.IsWindows() || Posix.HasTerminal();
        var isNohup = !OperatingSystem.IsWindows() && Posix.StopIgnoring(Posix.HangUp);
        signals.Register(
            PosixSignal.SIGHUP,
            interrupt && isInTerminal && !isNohup ? () => signals.Stop(PosixSignal.SIGHUP) : signals.AskForReload);
        return signals;
    }

    /// <summary>Carries out the requests to reload, one at a time, until this is disposed of. That includes a request
    /// that came earlier, while the node was starting.</summary>
    public async Task ReloadAsync(Action reload)
    {
        await foreach (var _ in _reloads.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            reload();
        }
    }

    /// <summary>The end of <paramref name="input"/> counts as a signal to stop, and any data as a request to reload. On
    /// a thread of its own, which no busy pool delays.</summary>
    public void ListenToInput(Stream input)
    {
        var thread = new Thread(() =>
        {
            var scratch = new byte[256];
            try
            {
                while (input.Read(scratch) > 0)
                {
                    AskForReload();
                }
            }
            catch (IOException)
            {
                // A broken pipe is an end, too.
            }

            _stopped.TrySetResult("its standard input was closed");
        })
        { IsBackground = true, Name = "parent watch" };
        thread.Start();
    }

    /// <inheritdoc />
    public void Dispose()
    {
        _reloads.Writer.TryComplete();
        _registrations.ForEach(registration => registration.Dispose());
    }

    private void Stop(PosixSignal signal) => _stopped.TrySetResult($"it received {signal}");

    private void AskForReload() => _reloads.Writer.TryWrite(true);

    /// <param name="act">Null ignores the signal.</param>
    private void Register(PosixSignal signal, Action? act) =>
        _registrations.Add(PosixSignalRegistration.Create(signal, context =>
        {
            context.Cancel = true;
            act?.Invoke();
        }));
}
