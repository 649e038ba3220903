using System.Diagnostics;
using System.Text;
using System.Text.Json;

namespace ShardedKv.EndToEnd.Tests.Overload;

/// <summary>Clients that hold short locks through one node, and must not lose them whatever others do.</summary>
/// <remarks>Each has a thread of its own, because a flood that this process sends also fills its thread pool. Each also
/// keeps the connection on which it acquired its lock, as the manual asks: a new one would wait behind the flood's.
/// </remarks>
internal static class LockHolders
{
    /// <summary>Enough for every group to have one.</summary>
    private const int Locks = 8;

    private const int LifetimeMilliseconds = 5_000;

    private static readonly TimeSpan RenewalPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Takes the locks, runs the load, and fails if one of them was lost meanwhile.</summary>
    /// <returns>A report.</returns>
    public static async Task<string> KeepTheirLocksAsync(Uri node, Func<Task> load)
    {
        using var end = new CancellationTokenSource();
        var run = Guid.NewGuid();
        (HttpClient Http, string Name)[] locks =
            [.. Enumerable.Range(0, Locks).Select(number => (new HttpClient { BaseAddress = node }, $"held/{number}/{run}"))];
        Assert.All(locks, held => Assert.True(Ask(held.Http, "acquire", held.Name)));
        var holders = Task.WhenAll(locks.Select(held => Task.Factory.StartNew(
            () => Hold(held.Http, held.Name, end.Token), CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default)));
        try
        {
            await load();
        }
        finally
        {
            await end.CancelAsync();
            await ((Task)holders).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Array.ForEach(locks, held => held.Http.Dispose());
        }

        return $"the longest renewal of a lock took {(await holders).Max()} ms";
    }

    /// <returns>The longest renewal, with its retries.</returns>
    private static long Hold(HttpClient http, string name, CancellationToken end)
    {
        var longest = 0L;
        for (var isLast = false; !isLast;)
        {
            isLast = end.WaitHandle.WaitOne(RenewalPause);
            var watch = Stopwatch.StartNew();
            bool? isHeld;
            while ((isHeld = Ask(http, "renew", name)) is null && watch.ElapsedMilliseconds < LifetimeMilliseconds)
            {
                Thread.Sleep(RetryPause);
            }

            Assert.True(isHeld, $"A lock was lost. Its renewal took {watch.ElapsedMilliseconds} ms.");
            longest = Math.Max(longest, watch.ElapsedMilliseconds);
        }

        return longest;
    }

    /// <returns>Whether the lock is held; null if the node was busy or closed the connection.</returns>
    private static bool? Ask(HttpClient http, string operation, string name)
    {
        var body = $$"""{"op":"{{operation}}","lock":"{{name}}","holder":"h","expiresAfterMs":{{LifetimeMilliseconds}}}""";
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/lock");
        request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        try
        {
            using var response = http.Send(request);
            using var json = JsonDocument.Parse(response.Content.ReadAsStream());
            return response.IsSuccessStatusCode ? json.RootElement.GetProperty("held").GetBoolean() : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
