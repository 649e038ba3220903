using ShardedKv.Core.Collections;

namespace ShardedKv.Persistence.Projections;

/// <summary>Divides many writes of a read model into transactions.</summary>
internal static class ModelSteps
{
    /// <summary>A write usually needs one comparison too. With unique fields it needs more, and steps get smaller.
    /// </summary>
    private const int WritesMax = 480;

    /// <summary>Runs the steps in order. One that the store rejects is halved, down to a single write.</summary>
    public static Task RunAsync<T>(
        IAsyncEnumerable<T> writes, Func<T, int> bytesOf, Func<List<T>, Task> run, CancellationToken stop)
    {
        var size = WritesMax;
        return writes.InSteps(() => size, bytesOf, stop).RunEachAsync(RunOrHalveAsync);

        async Task RunOrHalveAsync(List<T> step)
        {
            try
            {
                await run(step).ConfigureAwait(false);
                size = Math.Min(WritesMax, size + (size / 64) + 1);
            }
            catch (KvRejectedException) when (step.Count > 1)
            {
                var half = size = step.Count / 2;
                await RunOrHalveAsync(step[..half]).ConfigureAwait(false);
                await RunOrHalveAsync(step[half..]).ConfigureAwait(false);
            }
        }
    }
}
