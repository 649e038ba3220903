using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>How long requests wait for their answers, less the time in which a majority was missing.</summary>
internal sealed class Waits(Outages outages, Story story)
{
    // Longer ones are in the log, with what was heard meanwhile.
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(2.5);

    private readonly ConcurrentDictionary<Wait, long> _open = new();
    private readonly Lock _lock = new();
    private Longest _ever = new(TimeSpan.Zero, "nothing");
    private TimeSpan _lately;

    /// <summary>Of all that were answered.</summary>
    public Longest Ever
    {
        get
        {
            lock (_lock)
            {
                return _ever;
            }
        }
    }

    /// <param name="max">More is a property that did not hold.</param>
    public Wait Begin(string what, TimeSpan max)
    {
        var wait = new Wait(what, max);
        _open[wait] = Stopwatch.GetTimestamp();
        return wait;
    }

    public void End(Wait wait)
    {
        _open.TryRemove(wait, out var began);
        var time = TimeSince(began);
        var words = string.Create(CultureInfo.InvariantCulture, $"{wait.What} waited {time.TotalSeconds:0.0} s while a majority was there");
        if (time > wait.Max)
        {
            story.DidNotHold(string.Create(CultureInfo.InvariantCulture, $"{words}, more than {wait.Max.TotalSeconds:0} s"), wait.Heard);
        }

        if (!wait.IsUsual)
        {
            return;
        }

        if (time > Long && time <= wait.Max)
        {
            story.Note($"{words}; {string.Join("; ", wait.Heard)}");
        }

        lock (_lock)
        {
            _lately = time > _lately ? time : _lately;
            _ever = time > _ever.Time ? new Longest(time, wait.What) : _ever;
        }
    }

    /// <summary>Since the last time that this was asked, with those that still wait.</summary>
    public TimeSpan TakeLongest()
    {
        lock (_lock)
        {
            var longest = _open.Where(one => one.Key.IsUsual).Select(one => TimeSince(one.Value)).Append(_lately).Max();
            _lately = TimeSpan.Zero;
            return longest;
        }
    }

    /// <summary>Nobody waits any longer for what is still open.</summary>
    public void Close()
    {
        foreach (var (wait, began) in _open)
        {
            story.DidNotHold(string.Create(CultureInfo.InvariantCulture, $"{wait.What} was not answered in {TimeSince(began).TotalSeconds:0} s while a majority was there"), wait.Heard);
        }
    }

    private TimeSpan TimeSince(long began) => Stopwatch.GetElapsedTime(began) - outages.Since(began);

    internal sealed record Longest(TimeSpan Time, string What);

    internal sealed class Wait(string what, TimeSpan max)
    {
        private const int HeardMax = 20;

        public string What => what;

        public TimeSpan Max => max;

        /// <summary>Nobody is meant to hold it up, as those do who have a lock.</summary>
        public bool IsUsual => max == BankRequest.UsualWaitMax;

        /// <summary>What the first attempts came to that were no answer.</summary>
        public ConcurrentQueue<string> Heard { get; } = new();

        public void Hear(string word)
        {
            if (Heard.Count < HeardMax)
            {
                Heard.Enqueue(word);
            }
        }
    }
}
