using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit.Regions;

/// <summary>Collects requests for a moment, and then applies them newest first.</summary>
/// <remarks>A random order would let a wrong test pass half of the time. The wait uses the system clock, because a test
/// may never advance its own.</remarks>
internal sealed class ReversingQueue
{
    private static readonly TimeSpan CollectTime = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly Stack<Task> _held = new();

    public Task<KvReply> HoldAsync(Func<Task<KvReply>> apply)
    {
        var applied = new Task<Task<KvReply>>(apply);
        lock (_lock)
        {
            _held.Push(applied);
            if (_held.Count == 1)
            {
                _ = ReleaseAsync();
            }
        }

        return AnswerAsync(applied);
    }

    /// <summary>The caller goes on in another thread, so that it cannot hold up the other requests.</summary>
    private static async Task<KvReply> AnswerAsync(Task<Task<KvReply>> applied)
    {
        var answer = await applied.ConfigureAwait(false);
        return await answer.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }

    private async Task ReleaseAsync()
    {
        await Task.Delay(CollectTime).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        Task[] newestFirst;
        lock (_lock)
        {
            newestFirst = [.. _held];
            _held.Clear();
        }

        foreach (var request in newestFirst)
        {
            request.RunSynchronously(TaskScheduler.Default);
        }
    }
}
