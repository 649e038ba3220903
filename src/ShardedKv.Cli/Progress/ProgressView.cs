namespace ShardedKv.Cli.Progress;

/// <summary>Shows how far a long piece of work is: as a bar on a terminal, as plain lines anywhere else. On standard error, so that
/// standard output is the result alone.</summary>
internal abstract class ProgressView
{
    public static ProgressView ForConsole() => Console.IsErrorRedirected ? new ProgressLines(Console.Error, TimeProvider.System) : new ProgressBars();

    /// <param name="total">Of what the meter is given; 0: it is not known, or there is nothing to do.</param>
    /// <param name="unit">In the plural.</param>
    public abstract Task RunAsync(string what, long total, string unit, Func<IMeter, Task> work);

    /// <summary>The same for work that only adds to its meter.</summary>
    public Task ShowAsync(string what, long total, string unit, Func<Action<long>, Task> work) =>
        RunAsync(what, total, unit, meter => work(meter.Add));
}
