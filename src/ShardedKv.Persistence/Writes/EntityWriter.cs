using System.Diagnostics;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Writes;

/// <summary>Sends a process's events and snapshots to the store in rounds. The class is thread-safe.</summary>
/// <remarks>A round has one request for each partition that has writes, and all of them reach the region together. So
/// those for one group share a log entry. A partition whose request is unanswered sits the next rounds out, and
/// <see cref="RoundPace"/> says whether the others wait for it.</remarks>
internal sealed class EntityWriter(StoreCalls store, int partitions) : IThreadPoolWorkItem
{
    /// <summary>A larger request would only make its first writes wait longer.</summary>
    private const int SharedBytesMax = 512 << 10;

    /// <summary>Only other processes that save the same snapshot cause a further attempt.</summary>
    private const int ReplacementsMax = 100;

    private readonly Lock _lock = new();
    private readonly Lane?[] _lanes = new Lane[partitions];

    /// <summary>The partitions of the next round.</summary>
    private List<Lane> _ready = [];

    /// <summary>The writes of those partitions.</summary>
    private int _waiting;

    /// <summary>The sum of <see cref="Lane.Awaited"/>.</summary>
    private int _unanswered;

    private bool _isRoundBegun;
    private bool _isWatching;

    /// <summary>At most one write of events, and one snapshot, may be in progress for a persistence ID.</summary>
    /// <returns>Null if the write was stored.</returns>
    /// <exception cref="KvPersistenceException">The store has not decided on it.</exception>
    public Task<EntityRefusal?> WriteAsync(PreparedWrite write)
    {
        var (pending, partition) = (new Pending(write), write.Entity.Partition);
        bool isDue;
        lock (_lock)
        {
            var lane = _lanes[partition.Number] ??= new Lane(partition);
            lane.Waiting.AddLast(pending);
            if (lane.Batch.Count == 0)
            {
                MakeReady(lane, writes: 1);
            }

            isDue = TakeDue();
        }

        if (isDue)
        {
            BeginRound();
        }

        return pending.Task;
    }

    /// <summary>Like <see cref="WriteAsync"/>, but it also throws if the write is refused.</summary>
    public async Task StoreAsync(PreparedWrite write)
    {
        if (await WriteAsync(write).ConfigureAwait(false) is { } refusal)
        {
            throw Refusals.Of(write, refusal);
        }
    }

    /// <summary>Sends a round.</summary>
    public void Execute()
    {
        List<Lane> round;
        lock (_lock)
        {
            (round, _ready, _waiting, _isRoundBegun) = (_ready, [], 0, false);
            foreach (var lane in round)
            {
                lane.TakeBatch();
                _unanswered += lane.Awaited;
            }
        }

        // The region runs when this ends, and finds all requests in its inbox.
        using var together = RequestThreads.Begin();
        foreach (var lane in round)
        {
            _ = SendAsync(lane, lane.Batch);
        }
    }

    private void MakeReady(Lane lane, int writes)
    {
        _waiting += writes;
        if (lane.Waiting.Count == writes)
        {
            _ready.Add(lane);
        }
    }

    /// <returns>Whether the caller must begin the round.</returns>
    private bool TakeDue()
    {
        if (_isRoundBegun || _waiting == 0)
        {
            return false;
        }

        _isRoundBegun = RoundPace.IsDue(_waiting, _unanswered);
        if (!_isRoundBegun && !_isWatching)
        {
            _isWatching = true;
            _ = WatchAsync();
        }

        return _isRoundBegun;
    }

    /// <summary>Ends the wait for the requests that have turned out slow.</summary>
    private async Task WatchAsync()
    {
        await Task.Delay(RoundPace.SlowAfter / 2).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        bool isDue;
        lock (_lock)
        {
            foreach (var lane in _lanes.OfType<Lane>().Where(lane => lane.IsOverdue))
            {
                (_unanswered, lane.Awaited) = (_unanswered - lane.Awaited, 0);
            }

            _isWatching = false;
            isDue = TakeDue();
        }

        if (isDue)
        {
            Execute();
        }
    }

    /// <summary>On a busy node the round waits behind the pool's work, which brings more writes.</summary>
    private void BeginRound()
    {
        if (ThreadPool.PendingWorkItemCount == 0)
        {
            Execute();
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    private async Task SendAsync(Lane lane, List<Pending> batch)
    {
        try
        {
            var writes = new EntityWrite[batch.Count];
            for (var place = 0; place < writes.Length; place++)
            {
                writes[place] = batch[place].Prepared.Write;
            }

            // The first has waited longest.
            var calls = store with { Timeout = store.Timeout - batch[0].Age };
            var encoded = new EntityBatch(Stamps.Next(), Random.Shared.NextInt64(), writes).Encode();
            Settle(batch, await calls.AskForEntitiesAsync(new WriteEntities(lane.Partition.Tip, encoded))
                .ConfigureAwait(false));
        }
        catch (KvPersistenceException failure) when (failure.IsTemporary)
        {
            FailOldest(batch, new OutcomeUnknown(failure.Message));
        }
        catch (Exception failure)
        {
            batch.ForEach(pending => pending.TrySetException(failure));
        }

        bool isDue;
        lock (_lock)
        {
            _unanswered -= lane.Awaited;
            lane.EndBatch();
            if (lane.Waiting.Count > 0)
            {
                MakeReady(lane, lane.Waiting.Count);
            }

            isDue = TakeDue();
        }

        // Always behind the actors that were just answered, so that their next writes join the round.
        if (isDue)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <summary>A write that this leaves unanswered is sent again.</summary>
    private void Settle(List<Pending> batch, KvReply reply)
    {
        if (reply is EntitiesWritten written)
        {
            var refusals = written.ReadRefusals();
            for (var (place, refused) = (0, 0); place < batch.Count; place++)
            {
                batch[place].Settle(
                    refused < refusals.Length && refusals[refused].Place == place ? refusals[refused++] : null);
            }
        }
        else if (StoreCalls.Policy.IsTemporary(reply) || batch.Count == 1)
        {
            FailOldest(batch, reply);
        }
        else
        {
            // The store has refused the request for one of its writes, and the others must not fail for that.
            batch.ForEach(pending => pending.GoesAlone = true);
        }
    }

    /// <summary>The first write has had its time. Younger ones get another attempt.</summary>
    private void FailOldest(List<Pending> batch, KvReply reply)
    {
        foreach (var pending in batch)
        {
            pending.MayBeStored |= reply is OutcomeUnknown;
            if (pending == batch[0] || pending.Age >= store.Timeout * 0.95)
            {
                pending.TrySetException(KvPersistenceException.Of(
                    $"Cannot store {pending.Prepared}",
                    pending.MayBeStored ? new OutcomeUnknown("the store did not confirm the write") : reply));
            }
        }
    }

    /// <summary>The writes of one partition.</summary>
    private sealed class Lane(PartitionKeys partition)
    {
        private long _sentAt;
        private bool _wasSlow;

        public PartitionKeys Partition => partition;

        public LinkedList<Pending> Waiting { get; } = [];

        /// <summary>Those of the request that is unanswered.</summary>
        public List<Pending> Batch { get; } = [];

        /// <summary>How many of those the next round may wait for.</summary>
        public int Awaited { get; set; }

        public bool IsOverdue => Stopwatch.GetElapsedTime(_sentAt) > RoundPace.SlowAfter;

        public void TakeBatch()
        {
            for (var size = default(WriteSize); Waiting.First?.Value is { } next; Waiting.RemoveFirst())
            {
                size += next.Prepared.Size;
                if (Batch is [var first, ..]
                    && (!size.Fits || size.Bytes > SharedBytesMax || first.GoesAlone || next.GoesAlone))
                {
                    break;
                }

                Batch.Add(next);
            }

            (_sentAt, Awaited) = (Stopwatch.GetTimestamp(), _wasSlow ? 0 : Batch.Count);
        }

        public void EndBatch()
        {
            for (var place = Batch.Count - 1; place >= 0; place--)
            {
                if (!Batch[place].Task.IsCompleted)
                {
                    Waiting.AddFirst(Batch[place]);
                }
            }

            Batch.Clear();
            (_wasSlow, Awaited) = (IsOverdue, 0);
        }
    }

    /// <remarks>Its caller goes on inline, which saves a work item for each write. So it must never be completed under
    /// the lock.</remarks>
    private sealed class Pending(PreparedWrite prepared) : TaskCompletionSource<EntityRefusal?>
    {
        private readonly long _arrived = Stopwatch.GetTimestamp();
        private int _replacements;

        public PreparedWrite Prepared { get; private set; } = prepared;

        public TimeSpan Age => Stopwatch.GetElapsedTime(_arrived);

        public bool GoesAlone { get; set; }

        public bool MayBeStored { get; set; }

        public void Settle(EntityRefusal? refusal)
        {
            if (refusal?.Cause == RefusalCause.ReplacesBlob && ++_replacements < ReplacementsMax)
            {
                Prepared = Prepared with { Write = Prepared.Write with { ReplacedBlob = refusal.Blob } };
            }
            else
            {
                TrySetResult(refusal);
            }
        }
    }
}
