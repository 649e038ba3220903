using System.Collections.Immutable;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Collections;

/// <summary>Divides work on many values into steps that hold up other writes only briefly.</summary>
internal static class Steps
{
    /// <summary>A step with more bytes has only one value.</summary>
    public const int BytesMax = 1 << 20;

    /// <summary>The most values that are written at once if each needs a transaction.</summary>
    public const int TransactionsMax = 64;

    /// <summary>Runs one step at a time, and prepares the next one meanwhile.</summary>
    public static async Task RunEachAsync<T>(this IAsyncEnumerable<T> steps, Func<T, Task> run)
    {
        var running = Task.CompletedTask;
        try
        {
            await foreach (var step in steps.ConfigureAwait(false))
            {
                await running.ConfigureAwait(false);
                running = run(step);
            }
        }
        finally
        {
            await running.ConfigureAwait(false);
        }
    }

    /// <summary>Sends the puts of a step as one request, which takes one log entry for each group.</summary>
    /// <param name="requestOf">Returns null for a value that needs a transaction.</param>
    /// <param name="putAlone">Writes such a value, or one that was refused, which tells why.</param>
    public static async Task PutEachAsync<T>(
        this CollectionStore store, StepPace pace, List<T> values, Func<T, Put?> requestOf, Func<T, Task> putAlone,
        CancellationToken cancellation)
    {
        var puts = values.ConvertAll(value => requestOf(value));
        var began = Stopwatch.GetTimestamp();
        var replies = await TryPutManyAsync(store, [.. puts.OfType<Put>()], cancellation).ConfigureAwait(false);
        pace.Took(replies.Length, Stopwatch.GetElapsedTime(began));
        if (replies.FirstOrDefault(reply => reply is not (Done or Rejected)) is { } failed)
        {
            throw KvFailures.Of($"A put into '{store.Name}'", failed);
        }

        var sent = 0;
        var left = values.Where((_, place) => puts[place] is null || replies.ElementAtOrDefault(sent++) is not Done);
        foreach (var some in left.Chunk(TransactionsMax))
        {
            await Task.WhenAll(some.Select(putAlone)).ConfigureAwait(false);
        }
    }

    public static async IAsyncEnumerable<List<T>> InSteps<T>(
        this IAsyncEnumerable<T> items, Func<int> countMax, Func<T, int> bytesOf,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (step, bytes) = (new List<T>(), 0);
        await foreach (var item in items.WithCancellation(cancellation).ConfigureAwait(false))
        {
            if (step.Count >= countMax() || (step.Count > 0 && bytes + bytesOf(item) > BytesMax))
            {
                yield return step;
                (step, bytes) = ([], 0);
            }

            step.Add(item);
            bytes += bytesOf(item);
        }

        if (step.Count > 0)
        {
            yield return step;
        }
    }

    /// <returns>No replies if the request was refused as a whole.</returns>
    private static async Task<ImmutableArray<KvReply>> TryPutManyAsync(
        CollectionStore store, ImmutableArray<Put> puts, CancellationToken cancellation)
    {
        try
        {
            return puts.IsEmpty ? []
                : ((ManyAnswered)await store.Whole.SendAsync(new PutMany(puts), cancellation)
                    .ConfigureAwait(false)).Replies;
        }
        catch (KvRejectedException)
        {
            // Such a request cannot have a fencing token, and its index entries can make it too large.
            return [];
        }
    }
}

/// <summary>Sums what the steps of one call have done, and reports it.</summary>
internal sealed class StepCount(IProgress<long>? progress)
{
    public long Count { get; private set; }

    public void Add(int done)
    {
        Count += done;
        progress?.Report(Count);
    }
}

/// <summary>Chooses how many puts a step has. Other writes wait for at most one step, so it follows their time.
/// </summary>
internal sealed class StepPace
{
    public const int PutsMax = 2_000;

    /// <summary>A slow disk or a long way makes even a small step long.</summary>
    private const int PutsMin = 100;

    private static readonly TimeSpan WantedTime = TimeSpan.FromMilliseconds(20);

    private volatile int _puts = 2 * PutsMin;

    public int Puts() => _puts;

    public void Took(int puts, TimeSpan time) =>
        _puts = puts < PutsMin ? _puts : (int)Math.Clamp((_puts + (puts * (WantedTime / time))) / 2, PutsMin, PutsMax);
}
