namespace ShardedKv.EndToEnd.Benchmarks.Bank;

internal static class Pauses
{
    /// <returns>False: it was cut short, since the run ends.</returns>
    public static async Task<bool> PassAsync(int milliseconds, CancellationToken end)
    {
        await Task.Delay(milliseconds, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !end.IsCancellationRequested;
    }
}
