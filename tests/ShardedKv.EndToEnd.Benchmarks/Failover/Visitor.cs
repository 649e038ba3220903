using System.Diagnostics;

namespace ShardedKv.EndToEnd.Benchmarks.Failover;

/// <summary>Asks one entity or singleton again and again at one shop, and notes when it was answered.</summary>
internal sealed class Visitor(HttpMethod method, Uri target)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(2) };

    private readonly Lock _gate = new();
    private readonly List<(long AskedAt, long AnsweredAt)> _answers = [];

    public Uri Target => target;

    /// <summary>A request does not wait for the one before, which may have gone to a member that is lost.</summary>
    public async Task RunAsync(CancellationToken end)
    {
        for (var pause = Pause * Random.Shared.NextDouble(); await Bank.Pauses.PassAsync((int)pause.TotalMilliseconds, end); pause = Pause)
        {
            _ = AskAsync();
        }
    }

    /// <summary>Counts the answers to requests that were sent between two timestamps.</summary>
    public int AnswersTo(long from, long to = long.MaxValue)
    {
        lock (_gate)
        {
            return _answers.Count(answer => answer.AskedAt >= from && answer.AnsweredAt <= to);
        }
    }

    /// <summary>The longest time without an answer between two timestamps.</summary>
    public TimeSpan LongestGap(long from, long to)
    {
        lock (_gate)
        {
            long[] times = [from, .. _answers.Select(answer => answer.AnsweredAt).Where(at => at > from && at < to), to];
            return times.Zip(times.Skip(1), Stopwatch.GetElapsedTime).Max();
        }
    }

    private async Task AskAsync()
    {
        var askedAt = Stopwatch.GetTimestamp();
        try
        {
            using var request = new HttpRequestMessage(method, target);
            using var response = await Http.SendAsync(request);
            if (response.IsSuccessStatusCode)
            {
                lock (_gate)
                {
                    _answers.Add((askedAt, Stopwatch.GetTimestamp()));
                }
            }
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            // It counts as no answer.
        }
    }
}
