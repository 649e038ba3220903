using System.Diagnostics;
using Akka.Persistence.Query;
using Google.Protobuf;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Queries;

namespace ShardedKv.Persistence.Projections;

/// <summary>Gives the events of one slice to the handler, in batches that fit into a transaction.</summary>
/// <param name="skips">By their offsets.</param>
internal sealed class SliceWriter(
    HeldSlice slice, SliceCommits commits, Dictionary<long, SkippedEvent> skips, HangWatch hangs)
{
    /// <summary>A batch ends after this, so that a slow handler's progress is stored and little is repeated.</summary>
    private static readonly TimeSpan BatchTimeMax = TimeSpan.FromMilliseconds(250);

    private readonly KvProjection _projection = slice.Projection;
    private readonly ProjectionKeys _keys = slice.Rows.Keys;
    private readonly CancellationToken _stop = slice.Stop;
    private int _batchEvents = slice.Projection.BatchSize;

    /// <summary>The event at which it has failed, if it has.</summary>
    public EventName? Failed { get; private set; }

    /// <param name="upTo">The slice has no other events up to this offset.</param>
    /// <exception cref="KvPersistenceException">An event cannot be handled. Those before it are committed.</exception>
    public async Task HandleAsync(List<IndexedEvent> events, long upTo)
    {
        for (var (done, most) = (0, int.MaxValue); commits.Offset < upTo;)
        {
            // An event that is tried again has a batch of its own, so that it fails or hangs only once.
            var count = Math.Min(Math.Min(_batchEvents, most), events.Count - done);
            var retried = skips.Count == 0 ? -1 : events.FindIndex(done, count, IsTriedAgain);
            var part = events.GetRange(done, retried < 0 ? count : Math.Max(1, retried - done));
            var batch = new EventBatch(part, done + part.Count == events.Count ? upTo : part[^1].Offset);
            done += await (_projection.Handler is null ? DeliverAsync(batch) : ApplyAsync(batch)).ConfigureAwait(false);
            most = batch is { IsInHandler: true, Handled: > 0 } ? batch.Handled : int.MaxValue;
        }
    }

    private bool IsTriedAgain(IndexedEvent one) => skips.TryGetValue(one.Offset, out var skip) && !skip.IsLeftOut;

    /// <summary>Throws, unless the event was skipped before a rebuild. Then it is skipped again.</summary>
    private void Fail(IndexedEvent failed, Exception cause)
    {
        if (IsTriedAgain(failed))
        {
            skips[failed.Offset] = skips[failed.Offset] with { IsLeftOut = true };
            return;
        }

        Failed = HangWatch.NameOf(failed);
        throw new KvPersistenceException(
            $"{HangWatch.Describe(Failed)} has failed with {cause.GetType().Name}: {cause.Message}", cause);
    }

    /// <summary>If the handler fails, the events before the failing one are a batch of their own. If the commit fails,
    /// the batch is halved, which finds the event at fault.</summary>
    /// <returns>How many events are done.</returns>
    private async Task<int> ApplyAsync(EventBatch batch)
    {
        try
        {
            await CommitAsync(batch).ConfigureAwait(false);
            _batchEvents = Math.Min(_projection.BatchSize, _batchEvents + (_batchEvents / 16) + 1);
            return batch.Handled;
        }
        catch (Exception failure) when (batch.Events.Count > 0 && IsOfEvents(failure))
        {
            if (batch.Tried == 1)
            {
                Fail(batch.Events[0], failure);
            }
            else if (!batch.IsInHandler)
            {
                _batchEvents = batch.Tried / 2;
            }

            return 0;
        }
    }

    private bool IsOfEvents(Exception failure) =>
        !_stop.IsCancellationRequested && !JobLoop.IsInterruption(failure) && failure is not RefusedPlanException;

    private async Task CommitAsync(EventBatch batch)
    {
        try
        {
            await commits.CommitAsync(transaction => RunInAsync(batch, transaction)).ConfigureAwait(false);
            return;
        }
        catch (Exception failure) when (batch.Tried == 1
            && failure.GetBaseException() is KvRejectedException { Reason: RejectReason.BatchBounds })
        {
            _ = commits.TakesLargeEvents ? 0 : throw new KvPersistenceException(
                $"{failure.Message}. A larger event needs a ReadModelPrefix, and a cluster at feature level "
                + $"{FeatureLevels.ReadModels}.",
                failure);
        }

        var alone = batch with { Events = batch.Events[..1], End = batch.OffsetAfter(1) };
        try
        {
            await commits.CommitLargeAsync(
                HangWatch.NameOf(batch.Events[0]), transaction => RunInAsync(alone, transaction)).ConfigureAwait(false);
            (batch.Handled, batch.IsInHandler) = (1, false);
        }
        finally
        {
            // After a failure this opens the gate, so that the other slices go on.
            await new LargeEvents(slice).SettleAsync().ConfigureAwait(false);
        }
    }

    /// <returns>The offset that the transaction reaches.</returns>
    private async Task<long> RunInAsync(EventBatch batch, KvTransaction transaction)
    {
        await RunAsync(batch, transaction).ConfigureAwait(false);
        return await PassAsync(batch, transaction).ConfigureAwait(false);
    }

    /// <summary>Records that an event that was once skipped has been handled after all.</summary>
    /// <returns>The offset that the transaction reaches.</returns>
    private async Task<long> PassAsync(EventBatch batch, KvTransaction transaction)
    {
        if (batch is { Handled: 1, Events: [var only] } && IsTriedAgain(only)
            && await transaction.GetAsync(_keys.Skips[only.Offset]).ConfigureAwait(false) is { } bytes)
        {
            var marked = new SkipRow(SkipRow.Parser.ParseFrom(bytes.Span)) { IsHandledByRebuild = true };
            transaction.Write(_keys.Skips[only.Offset], _keys.IsOfRebuild ? marked.ToByteArray() : null);
        }

        return batch.OffsetAfter(batch.Handled);
    }

    /// <returns>How many events are done.</returns>
    private async Task<int> DeliverAsync(EventBatch batch)
    {
        Exception? failure = null;
        try
        {
            await RunAsync(batch, transaction: null).ConfigureAwait(false);
        }
        catch (Exception cause) when (!_stop.IsCancellationRequested)
        {
            failure = cause;
        }

        if (failure is null || batch.Handled > 0)
        {
            await commits.CommitAsync(transaction => PassAsync(batch, transaction)).ConfigureAwait(false);
        }

        if (failure is not null)
        {
            batch.IsInHandler = false;
            Fail(batch.Events[batch.Handled], failure);
        }

        return batch.Handled;
    }

    /// <summary>The handler gets a task of its own, so that a stop does not wait for one that blocks its thread.
    /// </summary>
    /// <param name="transaction">Null for a handler with outside effects.</param>
    private Task RunAsync(EventBatch batch, KvTransaction? transaction) => Task.Run(
        async () =>
        {
            KvTransaction.Ambient = transaction;
            var (began, largest) = (Stopwatch.GetTimestamp(), 0.0);
            (batch.Handled, batch.IsInHandler) = (0, true);
            for (var isFull = false; batch.Handled < batch.Events.Count && !isFull; batch.Handled++)
            {
                var before = transaction?.Fullness ?? 0;
                var one = batch.Events[batch.Handled];
                if (!skips.GetValueOrDefault(one.Offset).IsLeftOut
                    && !ProjectionChanges.HadBeforeErasure(slice.Stored.Row, one.Numbered.Event))
                {
                    await HandleOneAsync(one, transaction).ConfigureAwait(false);
                }

                // The next event is taken to be as large as the largest one so far.
                var after = transaction?.Fullness ?? 0;
                largest = Math.Max(largest, after - before);
                isFull = after + largest > commits.FullnessMax || Stopwatch.GetElapsedTime(began) > BatchTimeMax;
            }

            batch.IsInHandler = false;
        },
        _stop).WaitAsync(
            batch.Events is [var only] && IsTriedAgain(only) ? _projection.HangsAfter : Timeout.InfiniteTimeSpan,
            _stop);

    private async Task HandleOneAsync(IndexedEvent one, KvTransaction? transaction)
    {
        // Reminders stay as they are even for an old event that is handled for the first time, because the events after
        // it have already had their effects on them.
        var (row, (id, (sequenceNr, stored), offset)) = (slice.Stored.Row, one);
        var isBack = stored.Erased is not null;
        var isOld = row.BeforeRebuilds.Count > 0 && (isBack || ProjectionChanges.Covers(row.BeforeRebuilds, id, offset));
        transaction?.Event = new(id, sequenceNr, stored.Timestamp, isOld);
        var isReplay = isOld && (skips.TryGetValue(offset, out var skip)
            ? skip.WasHandled
            : isBack || ProjectionChanges.HadGot(row, id, offset, stored.Tags));
        hangs.Begin(one);
        using var span = stored.Trace is "" ? null : CallSpans.BeginAfter($"projection {_projection.Name}", stored.Trace);
        try
        {
            // An event adapter can make several envelopes of one event. They are always in the same batch.
            foreach (var envelope in EnvelopesOf(one))
            {
                _stop.ThrowIfCancellationRequested();
                if (isReplay)
                {
                    KvProjectionEvents.MarkAsReplay(envelope);
                }

                await (transaction is null
                    ? _projection.Effect!(envelope, _stop)
                    : _projection.Handler!(envelope, transaction))
                    .ConfigureAwait(false);
                transaction?.CheckAwaited();
            }
        }
        catch (Exception failure) when (span.Fails(failure))
        {
            throw;
        }
        finally
        {
            hangs.End();
        }
    }

    private EventEnvelope[] EnvelopesOf(IndexedEvent one)
    {
        try
        {
            return [.. slice.EnvelopesOf(one)];
        }
        catch (Exception cause) when (_projection.HandlesUnreadableEvents && cause is not OutOfMemoryException)
        {
            var (persistenceId, (sequenceNr, stored), offset) = one;
            var unreadable = new KvUnreadableEvent
            {
                SerializerId = stored.Type.SerializerId,
                Manifest = stored.Type.Manifest,
                Payload = stored.Payload.Memory,
                Cause = cause,
            };
            return [new(new Sequence(offset), persistenceId, sequenceNr, unreadable, stored.Timestamp, [.. stored.Tags])];
        }
    }

    /// <param name="End">The offset once all of its events are handled.</param>
    private sealed record EventBatch(List<IndexedEvent> Events, long End)
    {
        public int Handled { get; set; }

        /// <summary>Whether the handler has not returned from the event after the handled ones.</summary>
        public bool IsInHandler { get; set; }

        /// <summary>How many of the events can be the cause of a failure.</summary>
        public int Tried => Math.Min(Events.Count, IsInHandler || Handled == 0 ? Handled + 1 : Handled);

        public long OffsetAfter(int handled) => handled == Events.Count ? End : Events[handled - 1].Offset;
    }
}
