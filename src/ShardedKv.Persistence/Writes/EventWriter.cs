using System.Collections.Immutable;
using Akka.Persistence;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Recoveries;

namespace ShardedKv.Persistence.Writes;

/// <summary>Stores an actor's batch of atomic writes.</summary>
internal sealed class EventWriter(StoreCalls store, EntityWriter entities, JournalKeys keys, JournalSettings settings)
{
    private readonly WriterHistory _history = new();
    private readonly long[] _pendingBytesOf = new long[keys.Partitions.Length];
    private long _pendingBytes;

    /// <summary>At most one call for a persistence ID may be in progress.</summary>
    /// <param name="writes">Of one persistence ID and one writer.</param>
    /// <param name="fence">Null for a sender that has not recovered the entity.</param>
    /// <param name="encode">Throws for an event that cannot be stored.</param>
    /// <param name="rejections">Gets the reason for each write that is rejected. The others are stored.</param>
    public async Task WriteAsync(
        ArraySegment<AtomicWrite> writes,
        ActorFence? fence,
        Func<IPersistentRepresentation, NumberedEvent> encode,
        ArraySegment<Exception?> rejections)
    {
        var entity = fence?.Entity ?? keys.Of(writes[0].PersistenceId);
        var writer = (entity.Id, EventsOf(writes[0])[0].WriterGuid);
        var known = _history.KnownTo(writer, writes[0].LowestSequenceNr);
        var accepted = Encode(writes, encode, rejections, out var bytes);
        try
        {
            // A partition may always use its equal share, because the writes of a lost group can take all the rest.
            var pending = Interlocked.Add(ref _pendingBytes, bytes);
            var own = Interlocked.Add(ref _pendingBytesOf[entity.Partition.Number], bytes);
            if (pending > Math.Max(bytes, settings.PendingBytesMax)
                && own > settings.PendingBytesMax / _pendingBytesOf.Length)
            {
                throw new KvPersistenceException(
                    $"Event {writes[0].LowestSequenceNr} of '{entity.Id}' was not stored, because {pending - bytes} bytes "
                    + "of other events are waiting for the store. The setting 'pending-size-max' limits them.");
            }

            // A plan leaves the queue, so that a garbage collection during the wait need not keep its many objects.
            var plans = new Queue<List<PlannedRow>>(1);
            Plan(entity, accepted, rejections, plans);
            while (plans.TryDequeue(out var plan))
            {
                var write = await PreparedWrite.OfEventsAsync(store, entity, plan, Author.Of(fence?.Value), known)
                    .ConfigureAwait(false);
                known = await entities.WriteAsync(write).ConfigureAwait(false) is { } refusal
                    ? throw Refusals.Of(write, refusal)
                    : write.Last;
                fence?.Stored(known);
            }

            _history.Wrote(writer, known, writes[^1].HighestSequenceNr);
        }
        catch
        {
            _history.Failed(writer, known, writes[0].LowestSequenceNr);
            throw;
        }
        finally
        {
            Interlocked.Add(ref _pendingBytes, -bytes);
            Interlocked.Add(ref _pendingBytesOf[entity.Partition.Number], -bytes);
        }
    }

    public static IImmutableList<IPersistentRepresentation> EventsOf(AtomicWrite write) =>
        (IImmutableList<IPersistentRepresentation>)write.Payload;

    private static List<Accepted> Encode(
        ArraySegment<AtomicWrite> writes,
        Func<IPersistentRepresentation, NumberedEvent> encode,
        ArraySegment<Exception?> rejections,
        out long payloadBytes)
    {
        var accepted = new List<Accepted>(writes.Count);
        var last = payloadBytes = 0;
        for (var place = 0; place < writes.Count; place++)
        {
            try
            {
                var given = EventsOf(writes[place]);
                var (events, before, bytes) = (new NumberedEvent[given.Count], last, 0L);
                for (var at = 0; at < events.Length; at++)
                {
                    var next = events[at] = encode(given[at]);
                    bytes += next.Event.Payload.Length;
                    before = next.SequenceNr > before
                        ? next.SequenceNr
                        : throw new ArgumentException($"The sequence number {next.SequenceNr} is not above {before}.");
                }

                accepted.Add(new Accepted(place, events));
                (last, payloadBytes) = (before, payloadBytes + bytes);
            }
            catch (Exception rejection)
            {
                rejections[place] = rejection;
            }
        }

        return accepted;
    }

    /// <summary>Puts all writes into one request if they fit, and otherwise halves them.</summary>
    private void Plan(
        EntityKeys entity, List<Accepted> writes, ArraySegment<Exception?> rejections, Queue<List<PlannedRow>> plans)
    {
        if (writes.Count == 0)
        {
            return;
        }

        var events = writes is [var only] ? only.Events : [.. writes.SelectMany(write => write.Events)];
        if (RowPlan.Of(entity, events, settings.InlineBytesMax) is { } rows)
        {
            plans.Enqueue(rows);
        }
        else if (writes.Count > 1)
        {
            Plan(entity, writes[..(writes.Count / 2)], rejections, plans);
            Plan(entity, writes[(writes.Count / 2)..], rejections, plans);
        }
        else
        {
            rejections[writes[0].Place] = new ArgumentException(
                $"An atomic write of {events.Length} events is too large. It may have "
                + $"{RowPlan.WriteBytesMax >> 20} MiB and about 20,000 different tags. Persist the events in smaller groups.");
        }
    }

    private readonly record struct Accepted(int Place, NumberedEvent[] Events);
}
