using System.Diagnostics;
using System.Text.Json;
using ShardedKv.Cli.Bench;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>So many callers repeat an operation for so long. Each sends its next request when it has a reply.</summary>
internal sealed record LoadOrder(string Operation, int Callers, TimeSpan Time);

/// <param name="SlowestMilliseconds">Includes the requests that failed. It is zero if it was not measured.</param>
internal sealed record LoadResult(
    long Requests, double PerSecond, double P99Milliseconds, long Errors, double SlowestMilliseconds = 0)
{
    /// <summary>It is zero if it was not measured.</summary>
    public double MedianMilliseconds { get; init; }
}

/// <summary>Runs a load inside the process that embeds a store. The peer's program shares this file, so that both
/// stores have the same callers.</summary>
internal static class LoadOrders
{
    public const int Keys = 10_000;
    public const int ValueBytes = 256;

    /// <summary>The prefix of the lines that are for the parent process. Stores may print other lines.</summary>
    public const string Prefix = "load: ";

    public static string KeyOf(int number) => $"bench-{number:d10}";

    /// <summary>A value that does not compress.</summary>
    public static byte[] NewValue()
    {
        var value = new byte[ValueBytes];
        new Random(1).NextBytes(value);
        return value;
    }

    /// <summary>Says that the store is ready, and then carries out one order per line of the standard input.</summary>
    public static async Task ServeAsync(Func<LoadOrder, Task<LoadResult>> run)
    {
        Console.WriteLine(Prefix + "ready");
        while (await Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning) is { } line)
        {
            var result = await run(JsonSerializer.Deserialize<LoadOrder>(line)!);
            Console.WriteLine(Prefix + JsonSerializer.Serialize(result));
        }
    }

    /// <param name="ask">Sends a request for the key with this number.</param>
    /// <param name="isFailure">Chooses the exceptions that count as a failed request. Others end the process.</param>
    public static async Task<LoadResult> RunAsync<TReply>(
        LoadOrder order, Func<int, Task<TReply>> ask, Func<TReply, bool> isSuccess,
        Func<Exception, bool>? isFailure = null)
    {
        var (began, errors) = (Stopwatch.GetTimestamp(), 0L);
        var end = began + (long)(order.Time.TotalSeconds * Stopwatch.Frequency);
        using var latencies = new ThreadLocal<LatencyHistogram>(() => new(), trackAllValues: true);
        var slowest = await Task.WhenAll(Enumerable.Range(0, order.Callers).Select(caller => Task.Run(async () =>
        {
            var longest = 0L;
            for (var asked = Stopwatch.GetTimestamp(); asked < end;)
            {
                bool succeeded;
                try
                {
                    succeeded = isSuccess(await ask(Random.Shared.Next(Keys)));
                }
                catch (Exception failure) when (isFailure?.Invoke(failure) == true)
                {
                    succeeded = false;
                }

                var answered = Stopwatch.GetTimestamp();
                if (succeeded)
                {
                    latencies.Value!.Record(Stopwatch.GetElapsedTime(asked, answered));
                }
                else
                {
                    Interlocked.Increment(ref errors);
                }

                (longest, asked) = (Math.Max(longest, answered - asked), answered);
            }

            return Stopwatch.GetElapsedTime(0, longest).TotalMilliseconds;
        })));

        var all = new LatencyHistogram();
        latencies.Values.ToList().ForEach(all.Add);
        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        return new LoadResult(
            all.Count, all.Count / seconds, all.Percentile(0.99).TotalMilliseconds, errors, slowest.Max());
    }

    /// <summary>Writes every key once, in about the order of their numbers.</summary>
    public static async Task<LoadResult> FillAsync<TReply>(
        Func<int, Task<TReply>> put, Func<TReply, bool> isSuccess, int keys = Keys)
    {
        var errors = 0L;
        await Parallel.ForAsync(0, keys, new ParallelOptions { MaxDegreeOfParallelism = 256 }, async (key, _) =>
            Interlocked.Add(ref errors, isSuccess(await put(key)) ? 0 : 1));
        return new LoadResult(keys, 0, 0, errors);
    }
}
