using System.Diagnostics;

namespace ShardedKv.EndToEnd.Tests;

internal static class Eventually
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(60);

    /// <param name="output">What the processes wrote, for a wait that fails.</param>
    public static async Task HoldsAsync(string what, Func<Task<bool>> holds, Func<string> output)
    {
        var since = Stopwatch.StartNew();
        while (!await holds())
        {
            if (since.Elapsed > WaitMax)
            {
                Assert.Fail($"Waited {WaitMax} for: {what}. Output:\n{output()}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(50));
        }
    }
}
