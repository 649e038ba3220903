using ShardedKv.Core.Status;

namespace ShardedKv.Cli.Progress;

/// <summary>Prints progress as lines, for outputs that are no terminal: one every few seconds, and one at the end.</summary>
internal sealed class ProgressLines(TextWriter console, TimeProvider time) : ProgressView
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <inheritdoc />
    public override async Task RunAsync(string what, long total, string unit, Func<IMeter, Task> work)
    {
        var meter = new Meter(console, time, what, total, unit);
        await work(meter).ConfigureAwait(false);
        meter.Show(isOver: true);
    }

    private sealed class Meter(TextWriter console, TimeProvider time, string what, long total, string unit) : IMeter
    {
        private readonly Lock _gate = new();
        private readonly long _began = time.GetTimestamp();
        private readonly RecentRate _recent = new(0);
        private long _shown = time.GetTimestamp();
        private long _done;
        private long _total = total;
        private string? _remark;

        private long Now => (long)time.GetElapsedTime(_began).TotalMilliseconds;

        public void Add(long done)
        {
            lock (_gate)
            {
                _done += done;
                _recent.Add(done, Now);
                if (time.GetElapsedTime(_shown) >= Pause)
                {
                    Show(isOver: false);
                }
            }
        }

        public void Total(long total)
        {
            lock (_gate)
            {
                _total = total;
            }
        }

        public void Remark(string? text)
        {
            lock (_gate)
            {
                _remark = text;
            }
        }

        public void Show(bool isOver)
        {
            lock (_gate)
            {
                _shown = time.GetTimestamp();
                var rate = _done / Math.Max(0.001, time.GetElapsedTime(_began).TotalSeconds);
                var progress = Amount.Progress(_done, _total, _remark is null ? _recent.PerSecond(Now) : null, unit);
                var line = (_done, _total) switch
                {
                    (0, 0) when !isOver || _remark is not null => $"{what}: nothing yet",
                    (0, 0) => $"{what}: nothing to do",
                    _ when rate < 1 => $"{what}: {progress}",
                    _ => $"{what}: {progress} ({Amount.Of(rate, unit)}/s)",
                };
                console.WriteLine(_remark is null ? line : $"{line}; {_remark}");
            }
        }
    }
}
