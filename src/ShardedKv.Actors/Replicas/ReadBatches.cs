using ShardedKv.Engine.Replicas;

namespace ShardedKv.Actors.Replicas;

/// <summary>Gathers the reads that arrive while a replica's store is being read, so that one task does them together.
/// Thread-safe.</summary>
/// <remarks>A read that finds nothing else to wait for begins at once. Under load, a task for each read would cost a
/// thread switch, and would find the store's code and indexes gone from the processor's caches.</remarks>
/// <param name="begin">Starts a task on another thread.</param>
/// <param name="answer">Reads the store and replies.</param>
internal sealed class ReadBatches<TOrigin>(Action<Action> begin, Action<ReadKeys<TOrigin>> answer, TimeProvider time)
{
    /// <summary>This many waiting reads start a new task, however many tasks are running.</summary>
    public const int ReadsPerTask = 32;

    /// <summary>A task that takes longer may be waiting for the disk, so new reads do not wait for it.</summary>
    public static readonly TimeSpan SlowAfter = TimeSpan.FromMilliseconds(1);

    private readonly Lock _gate = new();
    private readonly Queue<ReadKeys<TOrigin>> _waiting = [];
    private int _waitingReads;
    private int _running;
    private long _begunAt;
    private bool _isTaskQueued;

    public void Add(ReadKeys<TOrigin> reads)
    {
        bool isDue;
        lock (_gate)
        {
            _waiting.Enqueue(reads);
            _waitingReads += reads.Reads.Length;
            isDue = ClaimTask(
                _running == 0 || _waitingReads >= ReadsPerTask || time.GetElapsedTime(_begunAt) >= SlowAfter);
        }

        BeginIf(isDue);
    }

    private void Run()
    {
        ReadKeys<TOrigin> batch;
        bool isDue;
        lock (_gate)
        {
            batch = TakeBatch();
            (_isTaskQueued, _running, _begunAt) = (false, _running + 1, time.GetTimestamp());
            isDue = ClaimTask(isWanted: true);
        }

        try
        {
            BeginIf(isDue);
            answer(batch);
        }
        finally
        {
            lock (_gate)
            {
                _running--;
                isDue = ClaimTask(isWanted: true);
            }

            // Start a new task instead of looping, so that other replicas get their share of the threads.
            BeginIf(isDue);
        }
    }

    /// <summary>Merges waiting reads into one batch. Each read may see the store as it is now or later, so the latest
    /// log time is valid for all of them.</summary>
    private ReadKeys<TOrigin> TakeBatch()
    {
        var last = _waiting.Dequeue();
        List<KeyRead<TOrigin>>? merged = null;
        while ((merged?.Count ?? last.Reads.Length) < ReadsPerTask
            && _waiting.TryPeek(out var next) && next.Lease == last.Lease)
        {
            (merged ??= [.. last.Reads]).AddRange(next.Reads);
            last = _waiting.Dequeue();
        }

        var batch = merged is null ? last : last with { Reads = [.. merged] };
        _waitingReads -= batch.Reads.Length;
        return batch;
    }

    /// <returns>Whether the caller has to begin a task.</returns>
    private bool ClaimTask(bool isWanted)
    {
        var isClaimed = isWanted && !_isTaskQueued && _waiting.Count > 0;
        _isTaskQueued |= isClaimed;
        return isClaimed;
    }

    private void BeginIf(bool isDue)
    {
        if (isDue)
        {
            begin(Run);
        }
    }
}
