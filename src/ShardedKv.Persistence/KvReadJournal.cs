using System.Runtime.CompilerServices;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Queries;
using ShardedKv.Persistence.Repairs;

namespace ShardedKv.Persistence;

/// <summary>The queries of Akka.Persistence.Query over the store's journal.</summary>
/// <remarks>
/// A live query never completes by itself, is told of new events without polling, and waits through outages. A
/// <c>Current</c> query has everything that was acknowledged before it began, and fails if the store is unavailable for
/// longer than the setting <c>timeout</c>. If an event adapter splits an event, only the last part has the event's
/// offset, and the others have one less. A query that resumes from one of those gets all the parts again.
/// </remarks>
public sealed class KvReadJournal :
    IPersistenceIdsQuery,
    ICurrentPersistenceIdsQuery,
    IEventsByPersistenceIdQuery,
    ICurrentEventsByPersistenceIdQuery,
    IEventsByTagQuery,
    ICurrentEventsByTagQuery,
    IAllEventsQuery,
    ICurrentAllEventsQuery
{
    /// <summary>The plugin ID for <c>PersistenceQuery.ReadJournalFor</c>.</summary>
    public const string Identifier = "akka.persistence.query.journal.sharded-kv";

    private readonly JournalAccess _journal;
    private readonly Payloads _payloads;
    private readonly EventAdapters _adapters;

    internal KvReadJournal(ExtendedActorSystem system, JournalAccess journal, string writePlugin)
    {
        (_journal, _payloads) = (journal, new Payloads(system, defaultSerializer: null));
        _adapters = Akka.Persistence.Persistence.Instance.Apply(system).AdaptersFor(writePlugin);
        Projections = new KvProjections(journal, EnvelopesOf, system);
    }

    /// <summary>The projections of this journal's events.</summary>
    public KvProjections Projections { get; }

    /// <inheritdoc cref="ShardedKvPersistence.DefaultConfiguration"/>
    public static Config DefaultConfiguration() => ShardedKvPersistence.DefaultConfiguration();

    /// <summary>
    /// Erases persistence IDs with their events, snapshots, tags and index entries. Their running actors are restarted,
    /// and are then empty. A call reads the journal's whole index once, however many IDs it has. Backups and read
    /// models are not changed.
    /// </summary>
    /// <exception cref="ArgumentException">An ID is empty or longer than 1,024 bytes. Nothing was erased.</exception>
    /// <exception cref="KvPersistenceException">The erasure is incomplete. Repeat the call, because the actors cannot
    /// recover until then.</exception>
    public async Task EraseAsync(IEnumerable<string> persistenceIds, CancellationToken cancellation = default)
    {
        EntityKeys[] entities = [.. persistenceIds.Distinct().Select(_journal.Keys.Of)];
        var open = await OpenAsync(isLive: false, cancellation).ConfigureAwait(false);
        var erasure = new Erasure(_journal.Keys, open.Store with { Cancellation = cancellation }, open.Interest)
        {
            WhenWritten = id => Task.WhenAll(_journal.Writes.WhenDone(id), _journal.Snapshots.WhenDone(id)),
        };
        await erasure.RunAsync(entities).ConfigureAwait(false);
    }

    /// <summary>Each persistence ID that has, or once had, an event or a snapshot, and then each new one.</summary>
    public Source<string, NotUsed> PersistenceIds() => Ids(isLive: true);

    /// <summary>Each persistence ID that has, or once had, an event or a snapshot.</summary>
    public Source<string, NotUsed> CurrentPersistenceIds() => Ids(isLive: false);

    /// <summary>The events of one persistence ID between two numbers, both inclusive. It waits for those that do not
    /// exist yet. Its offsets are sequence numbers, so resume from the last offset plus one.</summary>
    /// <exception cref="ArgumentException">The ID is empty or longer than 1,024 bytes.</exception>
    public Source<EventEnvelope, NotUsed> EventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        OfOneId(persistenceId, fromSequenceNr, toSequenceNr, isLive: true);

    /// <summary>The stored events of one persistence ID between two numbers, both inclusive. Its offsets are
    /// sequence numbers, so resume from the last offset plus one.</summary>
    /// <exception cref="ArgumentException">The ID is empty or longer than 1,024 bytes.</exception>
    public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        OfOneId(persistenceId, fromSequenceNr, toSequenceNr, isLive: false);

    /// <summary>The events with a tag that follow an offset, and then each new one.</summary>
    /// <param name="offset">A <see cref="Sequence"/>, which is exclusive, <see cref="NoOffset"/> or <see cref="FromEnd"/>.
    /// The stream fails with a <see cref="KvPersistenceException"/> if the journal can tell that it never gave the
    /// offset out.</param>
    /// <exception cref="ArgumentException">The tag is empty or too long, or the offset is of another type.</exception>
    public Source<EventEnvelope, NotUsed> EventsByTag(string tag, Offset offset) => Indexed(tag ?? "", offset, isLive: true);

    /// <summary>The stored events with a tag that follow an offset.</summary>
    /// <inheritdoc cref="EventsByTag"/>
    public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset offset) => Indexed(tag ?? "", offset, isLive: false);

    /// <summary>All events that follow an offset, and then each new one.</summary>
    /// <inheritdoc cref="EventsByTag"/>
    public Source<EventEnvelope, NotUsed> AllEvents(Offset offset) => Indexed(null, offset, isLive: true);

    /// <summary>All stored events that follow an offset.</summary>
    /// <inheritdoc cref="EventsByTag"/>
    public Source<EventEnvelope, NotUsed> CurrentAllEvents(Offset offset) => Indexed(null, offset, isLive: false);

    private Source<string, NotUsed> Ids(bool isLive) =>
        SourceOf(isLive, reader => reader.IdsAsync(), pointer => new[] { pointer.PersistenceId });

    private Source<EventEnvelope, NotUsed> OfOneId(string persistenceId, long from, long to, bool isLive)
    {
        var entity = _journal.Keys.Of(persistenceId);
        return SourceOf(isLive, reader => reader.EventsOfAsync(entity, from, to), EnvelopesOf);
    }

    private Source<EventEnvelope, NotUsed> Indexed(string? tag, Offset? offset, bool isLive)
    {
        var list = IndexList.Of(_journal.Keys, tag);
        return SourceOf<IndexedEvent, EventEnvelope>(
            isLive,
            offset switch
            {
                null or NoOffset => reader => reader.EventsAfterAsync(list, 0),
                Sequence sequence => reader => reader.ResumeAsync(list, sequence.Value),
                FromEnd last => reader => reader.LastEventsAsync(list, last.Count),
                _ => throw new ArgumentException(
                    $"This journal's offsets are of the type Sequence, not {offset.GetType().Name}.", nameof(offset)),
            },
            EnvelopesOf);
    }

    private IEnumerable<EventEnvelope> EnvelopesOf(IndexedEvent indexed)
    {
        var (persistenceId, (sequenceNr, stored), offset) = indexed;
        var payload = _payloads.Deserialize(stored.Type, stored.Payload.ToByteArray());
        object[] parts = [.. _adapters.Get(payload.GetType()).FromJournal(payload, stored.AdapterManifest).Events];

        // An offset says that everything up to it has been read, which is true of an event only with its last part.
        return parts.Select((part, index) => new EventEnvelope(
            Offset.Sequence(index == parts.Length - 1 ? offset : offset - 1),
            persistenceId, sequenceNr, part, stored.Timestamp, [.. stored.Tags]).AsPart(index));
    }

    /// <remarks>The buffer asks for the first element at once, so a current query ends at what was there when it was
    /// started, and completes without further demand.</remarks>
    private Source<TOut, NotUsed> SourceOf<TRead, TOut>(
        bool isLive, Func<QueryReader, IAsyncEnumerable<List<TRead>>> query, Func<TRead, IEnumerable<TOut>> convert) =>
        Source.From(() => RunAsync(isLive, query))
            .SelectMany(page => page.SelectMany(convert))
            .Buffer(1, OverflowStrategy.Backpressure);

    private async IAsyncEnumerable<List<T>> RunAsync<T>(
        bool isLive,
        Func<QueryReader, IAsyncEnumerable<List<T>>> query,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var open = await OpenAsync(isLive, cancellation).ConfigureAwait(false);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation, open.Store.Cancellation);
        var store = (isLive ? open.Store.WithoutTimeout : open.Store) with { Cancellation = end.Token };
        var reader = new QueryReader(store, _journal.Keys, open.Interest, isLive);
        await foreach (var page in query(reader).ConfigureAwait(false))
        {
            yield return page;
        }
    }

    private async Task<OpenJournal> OpenAsync(bool isLive, CancellationToken cancellation)
    {
        var retries = new RetryLoop(StoreCalls.Policy);
        while (true)
        {
            try
            {
                return await _journal.OpenAsync().WaitAsync(cancellation).ConfigureAwait(false);
            }
            catch (KvPersistenceException failure) when (isLive && failure.IsTemporary)
            {
                await retries.PauseAsync(failure.Reply, cancellation).ConfigureAwait(false);
            }
        }
    }
}
