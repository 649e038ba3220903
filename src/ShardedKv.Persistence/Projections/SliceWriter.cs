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
internal sealed class SliceWriter(
    KvProjection projection,
    ProjectionRows rows,
    StoredProjection stored,
    int slice,
    Func<IndexedEvent, IEnumerable<EventEnvelope>> envelopesOf)
{
    private const int BatchEventsMax = 1_000;

    /// <summary>A batch ends after this, so that a slow handler's progress is stored and little is repeated.</summary>
    private static readonly TimeSpan BatchTimeMax = TimeSpan.FromMilliseconds(250);

    private readonly KvStore _store = projection.Serializer is { } serializer
        ? rows.Store.Store.WithSerializer(serializer)
        : KvStore.Of(rows.Store.Store);

    private readonly CancellationToken _stop = rows.Store.Cancellation;
    private int _batchEvents = BatchEventsMax;
    private Key[] _lastRead = [];

    /// <summary>The keys that both of the last two batches have read. The next one gets them with one request, instead
    /// of waiting for one after the other.</summary>
    private ImmutableArray<Key> _usualKeys = [];

    /// <summary>The offset that is stored.</summary>
    public required long Offset { get; set; }

    /// <param name="upTo">The slice has no other events up to this offset.</param>
    /// <exception cref="KvPersistenceException">An event cannot be handled. Those before it are committed.</exception>
    public async Task HandleAsync(List<IndexedEvent> events, long upTo)
    {
        for (var done = 0; Offset < upTo;)
        {
            var part = events.GetRange(done, Math.Min(_batchEvents, events.Count - done));
            var batch = new EventBatch(part, done + part.Count == events.Count ? upTo : part[^1].Offset);
            done += await (projection.Handler is null ? DeliverAsync(batch) : ApplyAsync(batch)).ConfigureAwait(false);
        }
    }

    private static KvPersistenceException FailureAt(IndexedEvent failed, Exception cause) => new(
        $"Event {failed.Numbered.SequenceNr} of '{failed.PersistenceId}', at offset {failed.Offset}, has failed with "
        + $"{cause.GetType().Name}: {cause.Message}",
        cause);

    /// <summary>A batch that fails is halved. That finds the event at fault, and also a size at which the handler's
    /// writes fit into a transaction.</summary>
    /// <returns>How many events are done.</returns>
    private async Task<int> ApplyAsync(EventBatch batch)
    {
        try
        {
            await CommitAsync(batch, transaction => RunAsync(batch, one => HandleOneAsync(one, transaction)))
                .ConfigureAwait(false);
            _batchEvents = Math.Min(BatchEventsMax, _batchEvents + (_batchEvents / 16) + 1);
            return batch.Handled;
        }
        catch (Exception failure)
            when (batch.Events.Count > 0 && !_stop.IsCancellationRequested && !JobLoop.IsInterruption(failure))
        {
            var tried = Math.Min(batch.Events.Count, batch.Handled + 1);
            _batchEvents = tried > 1 ? tried / 2 : throw FailureAt(batch.Events[0], failure);
            return 0;
        }
    }

    /// <returns>How many events are done.</returns>
    private async Task<int> DeliverAsync(EventBatch batch)
    {
        KvPersistenceException? failure = null;
        try
        {
            await RunAsync(batch, one => projection.Effect!(one, _stop)).ConfigureAwait(false);
        }
        catch (Exception cause) when (!_stop.IsCancellationRequested)
        {
            failure = FailureAt(batch.Events[batch.Handled], cause);
        }

        if (failure is null || batch.Handled > 0)
        {
            await CommitAsync(batch, _ => Task.CompletedTask).ConfigureAwait(false);
        }

        return failure is null ? batch.Handled : throw failure;
    }

    private async Task HandleOneAsync(EventEnvelope envelope, KvTransaction transaction)
    {
        await projection.Handler!(envelope, transaction).ConfigureAwait(false);
        transaction.CheckAwaited();
    }

    private async Task RunAsync(EventBatch batch, Func<EventEnvelope, Task> handle)
    {
        var began = Stopwatch.GetTimestamp();
        for (batch.Handled = 0; batch.Handled < batch.Events.Count; batch.Handled++)
        {
            if (batch.Handled > 0 && Stopwatch.GetElapsedTime(began) > BatchTimeMax)
            {
                return;
            }

            // An event adapter can make several envelopes of one event. They share its offset, and so its batch.
            foreach (var envelope in envelopesOf(batch.Events[batch.Handled]))
            {
                _stop.ThrowIfCancellationRequested();
                await handle(envelope).WaitAsync(_stop).ConfigureAwait(false);
            }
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
            var key = rows.Keys.Slice(slice);
            var read = await Task.WhenAll(transaction.ReadAsync(rows.Keys.Control), transaction.ReadAsync(key))
                .ConfigureAwait(false);
            if (read[0]?.Revision != stored.Revision || ProjectionRows.SliceIn(read[1]).Offset != Offset)
            {
                throw new JobTakenOverException();
            }

            await body(transaction).ConfigureAwait(false);
            CheckPrefix(transaction);
            transaction.Write(key, new SliceRow { Offset = batch.Reached }.ToByteArray());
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
                name?.StartsWith(projection.ReadModelPrefix ?? "", StringComparison.Ordinal) == false);
        if (outside is not null)
        {
            throw new InvalidOperationException(
                $"The handler writes '{outside}', which does not begin with the ReadModelPrefix "
                + $"'{projection.ReadModelPrefix}', so a rebuild would not delete it.");
        }
    }

    /// <param name="End">The offset once all of its events are handled.</param>
    private sealed record EventBatch(List<IndexedEvent> Events, long End)
    {
        public int Handled { get; set; }

        public long Reached => Handled == Events.Count ? End : Events[Handled - 1].Offset;
    }
}
