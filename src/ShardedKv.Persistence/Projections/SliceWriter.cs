using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Persistence.Query;
using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Queries;

namespace ShardedKv.Persistence.Projections;

/// <summary>Gives the events of one slice to the handler, and commits their offset.</summary>
/// <param name="skips">By their offsets.</param>
internal sealed class SliceWriter(HeldSlice slice, Dictionary<long, SkippedEvent> skips, HangWatch hangs)
{
    /// <summary>A batch ends after this, so that a slow handler's progress is stored and little is repeated.</summary>
    private static readonly TimeSpan BatchTimeMax = TimeSpan.FromMilliseconds(250);

    private readonly KvStore _store = slice.Projection.Serializer is { } serializer
        ? slice.Rows.Store.Store.WithSerializer(serializer)
        : KvStore.Of(slice.Rows.Store.Store);

    private readonly KvProjection _projection = slice.Projection;
    private readonly ProjectionKeys _keys = slice.Rows.Keys;
    private readonly CancellationToken _stop = slice.Stop;
    private int _batchEvents = slice.Projection.BatchSize;
    private Key[] _lastRead = [];

    /// <summary>The keys that both of the last two batches have read. The next one gets them with one request, instead
    /// of waiting for one after the other.</summary>
    private ImmutableArray<Key> _usualKeys = [];

    /// <summary>The offset that is stored.</summary>
    public required long Offset { get; set; }

    /// <summary>The event at which it has failed, if it has.</summary>
    public EventName? Failed { get; private set; }

    /// <param name="upTo">The slice has no other events up to this offset.</param>
    /// <exception cref="KvPersistenceException">An event cannot be handled. Those before it are committed.</exception>
    public async Task HandleAsync(List<IndexedEvent> events, long upTo)
    {
        for (var done = 0; Offset < upTo;)
        {
            // An event that is tried again has a batch of its own, so that it fails or hangs only once.
            var count = Math.Min(_batchEvents, events.Count - done);
            var retried = skips.Count == 0 ? -1 : events.FindIndex(done, count, IsTriedAgain);
            var part = events.GetRange(done, retried < 0 ? count : Math.Max(1, retried - done));
            var batch = new EventBatch(part, done + part.Count == events.Count ? upTo : part[^1].Offset);
            done += await (_projection.Handler is null ? DeliverAsync(batch) : ApplyAsync(batch)).ConfigureAwait(false);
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
            $"{HangWatch.Describe(failed)} has failed with {cause.GetType().Name}: {cause.Message}", cause);
    }

    /// <summary>A batch that fails is halved. That finds the event at fault, and also a size at which the handler's
    /// writes fit into a transaction.</summary>
    /// <returns>How many events are done.</returns>
    private async Task<int> ApplyAsync(EventBatch batch)
    {
        try
        {
            await CommitAsync(batch, transaction => RunAsync(batch, transaction))
                .ConfigureAwait(false);
            _batchEvents = Math.Min(_projection.BatchSize, _batchEvents + (_batchEvents / 16) + 1);
            return batch.Handled;
        }
        catch (Exception failure)
            when (batch.Events.Count > 0 && !_stop.IsCancellationRequested && !JobLoop.IsInterruption(failure))
        {
            var tried = Math.Min(batch.Events.Count, batch.Handled + 1);
            if (tried == 1)
            {
                Fail(batch.Events[0], failure);
            }

            _batchEvents = Math.Max(1, tried / 2);
            return 0;
        }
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
            await CommitAsync(batch, _ => Task.CompletedTask).ConfigureAwait(false);
        }

        if (failure is not null)
        {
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
            var began = Stopwatch.GetTimestamp();
            for (batch.Handled = 0;
                batch.Handled < batch.Events.Count
                    && (batch.Handled == 0 || Stopwatch.GetElapsedTime(began) <= BatchTimeMax);
                batch.Handled++)
            {
                if (!skips.GetValueOrDefault(batch.Events[batch.Handled].Offset).IsLeftOut)
                {
                    await HandleOneAsync(batch.Events[batch.Handled], transaction).ConfigureAwait(false);
                }
            }
        },
        _stop).WaitAsync(
            batch.Events is [var only] && IsTriedAgain(only) ? _projection.HangsAfter : Timeout.InfiniteTimeSpan,
            _stop);

    private async Task HandleOneAsync(IndexedEvent one, KvTransaction? transaction)
    {
        // Reminders stay as they are even for an old event that is handled for the first time, because the events after
        // it have already had their effects on them.
        var (row, (id, (sequenceNr, stored), offset)) = (slice.Stored.Row, one);
        var isOld = row.BeforeRebuilds.Count > 0 && ProjectionChanges.Covers(row.BeforeRebuilds, id, offset);
        transaction?.Event = new(id, sequenceNr, stored.Timestamp, isOld);
        var isReplay = isOld && (skips.TryGetValue(offset, out var skip)
            ? skip.WasHandled
            : ProjectionChanges.HadGot(row, id, offset, stored.Tags));
        hangs.Begin(one);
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

    private async Task CommitAsync(EventBatch batch, Func<KvTransaction, Task> body)
    {
        var isFirst = true;
        await _store.TransactAsync(AttemptAsync, _stop).ConfigureAwait(false);
        Offset = batch.Reached;

        async Task AttemptAsync(KvTransaction transaction)
        {
            // After a conflict the keys are read singly, because only such reads take turns with other writers.
            await transaction.ReadAheadAsync(isFirst ? _usualKeys : []).ConfigureAwait(false);
            isFirst = false;
            var key = _keys.Slice(slice.Number);
            var read = await Task.WhenAll(transaction.ReadAsync(_keys.Control), transaction.ReadAsync(key))
                .ConfigureAwait(false);
            if (read[0]?.Revision != slice.Stored.Revision || ProjectionRows.SliceIn(read[1]).Offset != Offset)
            {
                throw new JobTakenOverException();
            }

            await body(transaction).ConfigureAwait(false);
            CheckPrefix(transaction);
            var row = new SliceRow { Offset = batch.Reached, Version = _projection.Version, ReadsKeptEvents = true };
            transaction.Write(key, row.ToByteArray());
            if (batch is { Handled: 1, Events: [var only] } && IsTriedAgain(only))
            {
                // An event that was once skipped has been handled after all.
                transaction.Write(_keys.Skips[only.Offset], null);
            }

            Key[] compared = [.. transaction.Comparisons().Select(comparison => comparison.Key)];
            (_usualKeys, _lastRead) = ([.. compared.Intersect(_lastRead)], compared);
        }
    }

    private void CheckPrefix(KvTransaction transaction)
    {
        var outside = transaction.WrittenKeys()
            .Select(key =>
                PersistenceKeys.IsProtected(key.Span) ? CollectionKeys.NameInContent(key) : TextKeys.TextOf(key))
            .FirstOrDefault(name =>
                name?.StartsWith(_projection.ReadModelPrefix ?? "", StringComparison.Ordinal) == false);
        if (outside is not null)
        {
            throw new InvalidOperationException(
                $"The handler writes '{outside}', which does not begin with the ReadModelPrefix "
                + $"'{_projection.ReadModelPrefix}', so a rebuild would not delete it.");
        }
    }

    /// <param name="End">The offset once all of its events are handled.</param>
    private sealed record EventBatch(List<IndexedEvent> Events, long End)
    {
        public int Handled { get; set; }

        public long Reached => Handled == Events.Count ? End : Events[Handled - 1].Offset;
    }
}
