using Akka.Event;

namespace ShardedKv.Actors.Links;

/// <summary>Warnings that strangers can cause as often as they like: one line at once, and one for all that follow within a minute.</summary>
internal sealed class SparseLog(ILoggingAdapter log, TimeProvider? clock = null)
{
    public static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly TimeProvider _clock = clock ?? TimeProvider.System;
    private long? _last;
    private int _unsaid;

    public void Warning(string text)
    {
        int unsaid;
        lock (_lock)
        {
            var now = _clock.GetTimestamp();
            if (_last is { } last && _clock.GetElapsedTime(last, now) < Pause)
            {
                _unsaid++;
                return;
            }

            (unsaid, _unsaid, _last) = (_unsaid, 0, now);
        }

        log.Warning("{0}{1}", text, unsaid == 0 ? "" : $" ({unsaid} similar messages were suppressed)");
    }
}
