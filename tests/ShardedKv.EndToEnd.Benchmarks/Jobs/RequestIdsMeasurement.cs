using System.Diagnostics;
using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Benchmarks.Jobs;

/// <summary>Counts visits in one key, each with a request ID, for longer than the shard keeps their answers.</summary>
internal sealed class RequestIdsMeasurement(ActorSystem system, TextWriter output)
{
    public const string Usage = """
        request-ids [70]
        Increments one key of three embedded nodes 2,000 times a second for so many minutes, each time with a new
        request ID, and repeats old requests on the way. Prints the rate and the memory. The exit code is 1 if the count
        is wrong.
        """;

    private const int PerSecond = 2_000;
    private const int OpenMax = 2_000;

    /// <summary>Every so many visits, an earlier one is sent again.</summary>
    private const int RepeatEvery = 100;

    /// <summary>A little less than the hour for which an answer is kept.</summary>
    private const int RepeatedAgeMax = 55 * 60 * PerSecond;

    private static readonly TimeSpan ReportEvery = TimeSpan.FromMinutes(5);
    private static readonly Key Counter = Key.FromText("visits");

    private readonly IKvStore _store = ShardedKvExtension.Get(system).Store;
    private int _refusals;

    /// <returns>Whether every visit was counted once.</returns>
    public async Task<bool> MeasureAsync(int minutes)
    {
        using var open = new SemaphoreSlim(OpenMax);
        var (time, total) = (Stopwatch.StartNew(), minutes * 60 * PerSecond);
        var (reportedAt, reported) = (TimeSpan.Zero, 0);
        for (var visit = 0; visit < total; visit++)
        {
            while (visit > time.Elapsed.TotalSeconds * PerSecond)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(10));
            }

            await SendAsync(visit);
            if (visit % RepeatEvery == 0)
            {
                await SendAsync(visit - Random.Shared.Next(Math.Min(visit, RepeatedAgeMax)));
            }

            if (time.Elapsed - reportedAt >= ReportEvery || visit == total - 1)
            {
                var rate = (visit - reported) / (time.Elapsed - reportedAt).TotalSeconds;
                await output.WriteLineAsync(
                    $"{time.Elapsed.TotalMinutes:f0} min: {rate:N0} a second, {_refusals} refusals, {JobNodes.Memory}");
                (reportedAt, reported) = (time.Elapsed, visit);
            }
        }

        for (var place = 0; place < OpenMax; place++)
        {
            await open.WaitAsync();
        }

        var counted = await _store.IncrementAsync("visits", 0);
        await output.WriteLineAsync($"{counted:N0} of {total:N0} visits are counted.");
        return counted == total;

        async Task SendAsync(int visit)
        {
            await open.WaitAsync();
            _ = CountAsync(visit).ContinueWith(_ => open.Release(), TaskScheduler.Default);
        }
    }

    private async Task CountAsync(int visit)
    {
        var request = new Increment(Counter) { Id = RequestId.FromText($"visit {visit}") };
        while (await _store.AskAsync(request) is Busy or Unavailable or OutcomeUnknown)
        {
            Interlocked.Increment(ref _refusals);
            await Task.Delay(TimeSpan.FromMilliseconds(100));
        }
    }
}
