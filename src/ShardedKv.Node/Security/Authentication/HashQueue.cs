namespace ShardedKv.Node.Security.Authentication;

/// <summary>Runs password hashes one at a time, off the thread pool. The clients' addresses take turns.</summary>
internal sealed class HashQueue(TimeProvider time)
{
    public const int WaitingPerClientMax = 16;

    private const int ClientsMax = 64;

    /// <summary>After a wrong password the queue rests so many times as long as the hash took, which limits guessing
    /// to a quarter of one core.</summary>
    private const int RestFactor = 3;

    private readonly Lock _lock = new();
    private readonly OrderedDictionary<string, Queue<Job>> _waiting = new(StringComparer.Ordinal);
    private bool _isRunning;

    /// <param name="hash">Returns false for a wrong password.</param>
    /// <returns>Null if too many are waiting.</returns>
    public Task<bool>? TryRun(string client, Func<bool> hash)
    {
        lock (_lock)
        {
            if (_waiting.TryGetValue(client, out var own) ? own.Count >= WaitingPerClientMax : IsFull)
            {
                return null;
            }

            var job = new Job(hash, new(TaskCreationOptions.RunContinuationsAsynchronously));
            (own ?? (_waiting[client] = [])).Enqueue(job);
            if (!_isRunning)
            {
                _isRunning = true;
                _ = Task.Run(RunAsync);
            }

            return job.Result.Task;
        }
    }

    private bool IsFull => _waiting.Count >= ClientsMax;

    private static async Task<bool> OnOwnThreadAsync(Func<bool> hash) => await Task.Factory
        .StartNew(hash, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
        .ConfigureAwait(false);

    private async Task RunAsync()
    {
        while (TakeNext() is { } job)
        {
            var began = time.GetTimestamp();
            var hashing = OnOwnThreadAsync(job.Hash);
            await ((Task)hashing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var took = time.GetElapsedTime(began);
            job.Result.SetFromTask(hashing);
            if (hashing is not { IsCompletedSuccessfully: true, Result: true })
            {
                await Task.Delay(took * RestFactor, time).ConfigureAwait(false);
            }
        }
    }

    private Job? TakeNext()
    {
        lock (_lock)
        {
            _isRunning = _waiting.Count > 0;
            if (!_isRunning)
            {
                return null;
            }

            var (client, jobs) = _waiting.GetAt(0);
            var job = jobs.Dequeue();
            _waiting.RemoveAt(0);
            if (jobs.Count > 0)
            {
                _waiting.Add(client, jobs);
            }

            return job;
        }
    }

    private sealed record Job(Func<bool> Hash, TaskCompletionSource<bool> Result);
}
