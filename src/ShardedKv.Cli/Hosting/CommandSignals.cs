using System.Runtime.InteropServices;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Hosting;

/// <summary>Signals of a process that runs a command for somebody. Until the command runs they end the waiting;
/// afterwards they are passed on.</summary>
internal sealed class CommandSignals : IDisposable
{
    private readonly CancellationTokenSource _interrupted = new();
    private readonly PosixSignalRegistration[] _registrations;
    private readonly Lock _gate = new();
    private Action<int>? _passOn;
    private int? _early;

    public CommandSignals() => _registrations =
    [
        PosixSignalRegistration.Create(PosixSignal.SIGINT, context => Take(context, Posix.Interrupt)),
        PosixSignalRegistration.Create(PosixSignal.SIGTERM, context => Take(context, Posix.Terminate)),
        PosixSignalRegistration.Create(PosixSignal.SIGHUP, context => Take(context, Posix.HangUp)),
    ];

    public CancellationToken Interrupted => _interrupted.Token;

    /// <summary>What a process ends with that such a signal ended; null while none came before the command.</summary>
    public int? Code => 128 + _early;

    /// <summary>Whether the command was sent a signal.</summary>
    public bool HasPassedOn { get; private set; }

    /// <summary>From now on the command runs. It gets a signal that came while it was started, too.</summary>
    /// <param name="send">Takes the signal's number.</param>
    public void PassOn(Action<int> send)
    {
        lock (_gate)
        {
            _passOn = send;
        }

        if (_early is { } early)
        {
            HasPassedOn = true;
            send(early);
        }
    }

    /// <inheritdoc />
    public void Dispose()
    {
        Array.ForEach(_registrations, registration => registration.Dispose());
        _interrupted.Dispose();
    }

    private void Take(PosixSignalContext context, int signal)
    {
        context.Cancel = true;
        Action<int>? passOn;
        lock (_gate)
        {
            passOn = _passOn;
            _early ??= passOn is null ? signal : null;
        }

        if (passOn is null)
        {
            _interrupted.Cancel();
        }
        else
        {
            HasPassedOn = true;
            passOn(signal);
        }
    }
}
