using System.Diagnostics;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Writes;

/// <summary>Commits the writes of one partition. Those that arrive during a transaction share the next one.</summary>
internal sealed class PartitionWriter(StoreCalls store, PartitionKeys partition)
{
    /// <summary>A larger transaction would only make its first writes wait longer.</summary>
    private const int SharedBytesMax = 512 << 10;

    private static readonly TimeSpan GatheringMin = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan GatheringMax = TimeSpan.FromMilliseconds(10);

    private readonly LinkedList<Pending> _queue = [];
    private bool _isRunning;
    private bool _isFull;

    /// <summary>The writes that were in the last transaction, or were waiting when it ended.</summary>
    private int _expected;

    private TaskCompletionSource? _gathered;

    /// <summary>At most one write of a persistence ID may be in progress.</summary>
    /// <param name="known">The write fails if a higher number than this is stored, because the writer has not seen that
    /// event. A lower one is fine: a snapshot may be ahead of the journal.</param>
    public Task CommitAsync(PreparedWrite write, long known)
    {
        var pending = new Pending(write, known);
        bool starts;
        lock (_queue)
        {
            _queue.AddLast(pending);
            (starts, _isRunning) = (!_isRunning, true);
            if (_queue.Count >= _expected)
            {
                _gathered?.TrySetResult();
            }
        }

        if (starts)
        {
            _ = RunAsync();
        }

        return pending.Task;
    }

    private async Task RunAsync()
    {
        while (TakeBatch() is { Count: > 0 } batch)
        {
            var began = Stopwatch.GetTimestamp();
            try
            {
                await AttemptAsync(batch).ConfigureAwait(false);
            }
            catch (KvPersistenceException failure) when (failure.IsTemporary)
            {
                FailOldest(batch, new OutcomeUnknown(failure.Message));
            }
            catch (Exception failure)
            {
                batch.ForEach(pending => pending.TrySetException(failure));
            }

            PutBack(batch);
            await GatherAsync(Stopwatch.GetElapsedTime(began) / 2).ConfigureAwait(false);
        }
    }

    /// <summary>Waits briefly for the next writes of the actors that have just been answered.</summary>
    /// <remarks>Otherwise busy actors would split into two groups that take turns, which doubles the transactions. A store
    /// that answers quickly is not busy, and is not waited for.</remarks>
    private async Task GatherAsync(TimeSpan patience)
    {
        Task gathered;
        lock (_queue)
        {
            if (patience < GatheringMin || _queue.Count >= _expected || _expected == 1)
            {
                return;
            }

            _gathered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            gathered = _gathered.Task;
        }

        await gathered.WaitAsync(patience < GatheringMax ? patience : GatheringMax)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private List<Pending> TakeBatch()
    {
        var batch = new List<Pending>();
        var size = default(TransactionSize);
        lock (_queue)
        {
            while (_queue.First?.Value is { } next)
            {
                size += next.Write.Size;
                if (batch is [var first, ..] && (!size.Fits || size.Bytes > SharedBytesMax || first.GoesAlone || next.GoesAlone))
                {
                    break;
                }

                batch.Add(next);
                _queue.RemoveFirst();
            }

            // If writes are left over, waiting for more would not make the next transaction larger.
            (_isRunning, _expected, _isFull) = (batch.Count > 0, 0, _queue.Count > 0);
        }

        return batch;
    }

    private void PutBack(List<Pending> batch)
    {
        lock (_queue)
        {
            for (var place = batch.Count - 1; place >= 0; place--)
            {
                if (!batch[place].Task.IsCompleted)
                {
                    _queue.AddFirst(batch[place]);
                }
            }
        }
    }

    private async Task AttemptAsync(List<Pending> batch)
    {
        var transaction = new JournalTransaction(partition, batch.Count);
        batch.ForEach(pending => transaction.Add(pending.Write, pending.ExpectedHead));

        // The first has waited longest.
        var calls = store with { Timeout = store.Timeout - batch[0].Age };
        switch (await calls.AskAsync(transaction.Build()).ConfigureAwait(false))
        {
            case TransactionDone { Conflict: null }:
                lock (_queue)
                {
                    _expected = _isFull ? 0 : batch.Count + _queue.Count;
                }

                batch.ForEach(pending => pending.TrySetResult());
                break;
            case TransactionDone { Conflict: { } conflict }:
                batch.Find(pending => pending.Write.Rows.Any(row => row.Blob == conflict))?.TrySetException(
                    new KvPersistenceException("The upload of a large event has expired before it was committed."));
                await ResolveAsync(calls, batch).ConfigureAwait(false);
                break;
            case var reply when StoreCalls.Policy.IsTemporary(reply) || batch.Count == 1:
                FailOldest(batch, reply);
                break;
            default:
                // The store has refused one of the writes, and the others must not fail for that.
                batch.ForEach(pending => pending.GoesAlone = true);
                break;
        }
    }

    /// <summary>Finds out whose head was not as expected, and why.</summary>
    private static async Task ResolveAsync(StoreCalls calls, List<Pending> batch)
    {
        var heads = await calls.GetManyAsync([.. batch.Select(pending => pending.Write.Entity.Head)]).ConfigureAwait(false);
        await Task.WhenAll(batch.Select(async (pending, place) =>
        {
            long? head = heads[place] is { } found ? JournalKeys.NumberOf(found.Value.Span) : null;
            if (await ErasureCheck.RefusalAsync(calls, pending.Write.Entity, head, pending.Known).ConfigureAwait(false)
                is { } erased)
            {
                pending.TrySetException(erased);
                return;
            }

            if (head is null || head <= pending.Known)
            {
                pending.ExpectedHead = head;
                return;
            }

            // An earlier attempt whose reply was lost may have stored this very write.
            var (write, row) = (pending.Write, pending.Write.Rows[^1]);
            var stored = await calls.GetAsync(row.Key).ConfigureAwait(false);
            _ = stored is not null && stored.Value.Span.SequenceEqual(row.Value)
                ? pending.TrySetResult()
                : pending.TrySetException(new KvPersistenceException(
                    $"Event {write.First} of '{write.Entity.Id}' was not stored, because another writer has stored "
                    + $"events up to {head}. Only one actor may use a persistence ID at a time."));
        })).ConfigureAwait(false);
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
                    $"Cannot store event {pending.Write.First} of '{pending.Write.Entity.Id}'",
                    pending.MayBeStored ? new OutcomeUnknown("the store did not confirm the write") : reply));
            }
        }
    }

    /// <remarks>Its caller goes on inline, which saves a work item for each write. So it must never be completed under
    /// the queue's lock.</remarks>
    private sealed class Pending(PreparedWrite write, long known) : TaskCompletionSource
    {
        private readonly long _arrived = Stopwatch.GetTimestamp();

        public PreparedWrite Write => write;

        public long Known => known;

        public TimeSpan Age => Stopwatch.GetElapsedTime(_arrived);

        /// <summary>Null if the persistence ID is expected to be new.</summary>
        public long? ExpectedHead { get; set; } = known > 0 ? known : null;

        public bool GoesAlone { get; set; }

        public bool MayBeStored { get; set; }
    }
}
