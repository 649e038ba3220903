using System.Runtime.InteropServices;

namespace ShardedKv.Cli.Hosting;

/// <summary>Signals of a process that runs a command for somebody. Until the command runs they end the waiting; then Ctrl-C is the command's own, to which the terminal sends it, and the
/// others are passed on.</summary>
internal sealed class CommandSignals : IDisposable
{
    private readonly CancellationTokenSource _interrupted = new();
    private readonly PosixSignalRegistration[] _registrations;
    private readonly Lock _gate = new();
    private Action<PosixSignal>? _passOn;
    private PosixSignal? _early;

    public CommandSignals() => _registrations =
    [
        PosixSignalRegistration.Create(PosixSignal.SIGINT, context => Take(context, 130)),
        PosixSignalRegistration.Create(PosixSignal.SIGTERM, context => Take(context, 143)),
        PosixSignalRegistration.Create(PosixSignal.SIGHUP, context => Take(context, 129)),
    ];

    public CancellationToken Interrupted => _interrupted.Token;

    /// <summary>What a process ends with that such a signal ended; null while none came before the command.</summary>
    public int? Code { get; private set; }

    /// <summary>From now on the command runs. It gets a signal that came while it was started, too.</summary>
    public void PassOn(Action<PosixSignal> signal)
    {
        lock (_gate)
        {
            _passOn = signal;
        }

        if (_early is { } early)
        {
            signal(early);
        }
    }

    /// <inheritdoc />
    public void Dispose()
    {
        Array.ForEach(_registrations, registration => registration.Dispose());
        _interrupted.Dispose();
    }

    private void Take(PosixSignalContext context, int code)
    {
        context.Cancel = true;
        Action<PosixSignal>? passOn;
        lock (_gate)
        {
            passOn = _passOn;
            _early ??= passOn is null ? context.Signal : null;
        }

        if (passOn is null)
        {
            Code ??= code;
            _interrupted.Cancel();
        }
        else if (context.Signal != PosixSignal.SIGINT)
        {
            passOn(context.Signal);
        }
    }
}
