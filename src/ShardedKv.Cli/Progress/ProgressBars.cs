using Spectre.Console;

namespace ShardedKv.Cli.Progress;

/// <summary>A bar with share and time left.</summary>
internal sealed class ProgressBars : ProgressView
{
    /// <inheritdoc />
    public override Task RunAsync(string what, long total, string unit, Func<IMeter, Task> work)
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(Console.Error) });
        return console.Progress()
            .Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new RemainingTimeColumn(), new SpinnerColumn())
            .StartAsync(async context =>
            {
                var bar = context.AddTask(Markup.Escape(what), maxValue: Math.Max(1, total));
                bar.IsIndeterminate = total == 0;
                await work(new Meter(bar, what, unit)).ConfigureAwait(false);
                bar.IsIndeterminate = false;
                bar.Value = bar.MaxValue;
            });
    }

    private sealed class Meter(ProgressTask bar, string what, string unit) : IMeter
    {
        private readonly Lock _gate = new();
        private long _done;
        private string _remark = "";

        public void Add(long done)
        {
            lock (_gate)
            {
                _done += done;
                bar.Increment(bar.IsIndeterminate ? 0 : done);
                bar.Description = Markup.Escape(bar.IsIndeterminate
                    ? $"{what}, {Amount.Of(_done, unit)}{_remark}"
                    : $"{what}, {Amount.Of(bar.Speed.GetValueOrDefault(), unit)}/s{_remark}");
            }
        }

        public void Remark(string? text)
        {
            lock (_gate)
            {
                _remark = text is null ? "" : $"; {text}";
                Add(0);
            }
        }

        public void Total(long total)
        {
            lock (_gate)
            {
                (bar.MaxValue, bar.Value, bar.IsIndeterminate) = (Math.Max(1, total), _done, false);
            }
        }
    }
}
