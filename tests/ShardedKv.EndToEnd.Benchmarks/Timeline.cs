using System.Diagnostics;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>When any of some clients was answered, in order.</summary>
internal sealed class Timeline(IEnumerable<LoadClient> clients)
{
    private readonly (long At, TimeSpan Took)[] _answers = [.. clients.SelectMany(client => client.Answered.Zip(client.Took))];
    private readonly long[] _times = [.. clients.SelectMany(client => client.Answered).Order()];

    /// <summary>What answers within (<paramref name="from"/>, <paramref name="to"/>] took.</summary>
    /// <param name="part">0.99: all but a hundredth took no longer.</param>
    public TimeSpan Percentile(double part, long from, long to)
    {
        TimeSpan[] took = [.. _answers.Where(answer => answer.At > from && answer.At <= to).Select(answer => answer.Took).Order()];
        return took[Math.Clamp((int)Math.Ceiling(part * took.Length) - 1, 0, took.Length - 1)];
    }

    /// <summary>The longest time without an answer that ended within (<paramref name="from"/>, <paramref name="to"/>].</summary>
    /// <param name="except">Times that overlap one of these are left out.</param>
    public TimeSpan LongestGap(long from, long to, IReadOnlyList<(long From, long To)>? except = null) => Enumerable
        .Range(1, Math.Max(0, _times.Length - 1))
        .Where(at => _times[at] > from && _times[at] <= to)
        .Where(at => except?.Any(span => span.From < _times[at] && span.To > _times[at - 1]) != true)
        .Select(at => Stopwatch.GetElapsedTime(_times[at - 1], _times[at]))
        .DefaultIfEmpty(Stopwatch.GetElapsedTime(from, to))
        .Max();

    /// <summary>Answers a second over all of these times together.</summary>
    public double Rate(IReadOnlyCollection<(long From, long To)> spans) =>
        _times.Count(time => spans.Any(span => time > span.From && time <= span.To))
        / spans.Sum(span => Stopwatch.GetElapsedTime(span.From, span.To).TotalSeconds);
}
