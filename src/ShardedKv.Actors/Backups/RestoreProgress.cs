using Akka.Event;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Status;

namespace ShardedKv.Actors.Backups;

/// <summary>Follows the steps of a restore that a node runs, and logs how far it is. Any thread may call it.</summary>
internal sealed class RestoreProgress(ILoggingAdapter log, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly NodeClock _clock = new(time);
    private (string What, long Total, string Unit, RecentRate Rate)? _step;
    private long _done;
    private long _loggedAt;

    /// <summary>A text such as "restoring: 400 of 1000 rows, about 3 s left". Null before the first step.</summary>
    public string? Text
    {
        get
        {
            lock (_gate)
            {
                return _step is var (what, total, unit, rate)
                    ? $"{what}: {Amount.Progress(_done, total, rate.PerSecond(Now), unit)}"
                    : null;
            }
        }
    }

    private long Now => _clock.Now.Milliseconds;

    /// <inheritdoc cref="ShardedKv.Backups.ShowProgress"/>
    public Task ShowAsync(string what, long total, string unit, Func<Action<long>, Task> work)
    {
        lock (_gate)
        {
            (_step, _done) = ((what, total, unit, new RecentRate(Now)), 0);
        }

        return work(Add);
    }

    private void Add(long amount)
    {
        lock (_gate)
        {
            _done += amount;
            _step?.Rate.Add(amount, Now);
            if (Now - _loggedAt >= ProgressLog.Interval.TotalMilliseconds)
            {
                _loggedAt = Now;
                log.Info("A restore is running ({0})", Text);
            }
        }
    }
}
