using ShardedKv.Core.Status;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace ShardedKv.Cli.Progress;

/// <summary>A bar with share and time left.</summary>
internal sealed class ProgressBars : ProgressView
{
    /// <inheritdoc />
    public override Task RunAsync(string what, long total, string unit, Func<IMeter, Task> work)
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(Console.Error) });
        var meter = new Meter(what, total, unit);
        return console.Progress()
            .Columns(meter, new ProgressBarColumn(), new PercentageColumn(), new SpinnerColumn())
            .StartAsync(async context =>
            {
                var bar = meter.Bar = context.AddTask(Markup.Escape(what), maxValue: Math.Max(1, total));
                bar.IsIndeterminate = total == 0;
                await work(meter).ConfigureAwait(false);
                bar.IsIndeterminate = false;
                bar.Value = bar.MaxValue;
            });
    }

    /// <summary>The text is made whenever the bar is drawn, so that stalled work loses its time left.</summary>
    private sealed class Meter(string what, long total, string unit) : ProgressColumn, IMeter
    {
        private readonly Lock _gate = new();
        private readonly RecentRate _recent = new(Now);
        private long _done;
        private long _total = total;
        private string? _remark;

        public ProgressTask Bar { get; set; } = null!;

        private static long Now => Environment.TickCount64;

        public void Add(long done)
        {
            lock (_gate)
            {
                _done += done;
                _recent.Add(done, Now);
                Bar.Increment(Bar.IsIndeterminate ? 0 : done);
            }
        }

        public void Remark(string? text)
        {
            lock (_gate)
            {
                _remark = text;
            }
        }

        public void Total(long total)
        {
            lock (_gate)
            {
                (_total, Bar.MaxValue, Bar.Value, Bar.IsIndeterminate) = (total, Math.Max(1, total), _done, false);
            }
        }

        public override IRenderable Render(RenderOptions options, ProgressTask task, TimeSpan deltaTime)
        {
            lock (_gate)
            {
                var rate = _remark is null ? _recent.PerSecond(Now) : null;
                return new Text($"{what}: {Amount.Progress(_done, _total, rate, unit)}"
                    + (rate is { } known ? $" ({Amount.Of(known, unit)}/s)" : "")
                    + (_remark is null ? "" : $"; {_remark}"));
            }
        }
    }
}
