using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Deletions;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Writes;

namespace ShardedKv.Persistence.Journal;

/// <summary>The journal plugin.</summary>
/// <remarks>It answers writes itself. The base class would send the answers of all actors in the order of their
/// requests, so that one unavailable shard would hold up every actor in the process. Akka needs that order only for each
/// actor by itself.</remarks>
internal sealed class KvJournal : AsyncWriteJournal
{
    /// <summary>How long a replay keeps its turn for an actor that is slow to handle its events.</summary>
    private static readonly TimeSpan HandlingMax = TimeSpan.FromSeconds(5);

    /// <summary>The actor that has asked for the running replay. The base class does not pass it on.</summary>
    private static readonly AsyncLocal<IActorRef?> Recovering = new();

    private readonly JournalAccess _journal;
    private readonly Payloads _payloads;
    private readonly PartitionTurns _heads;
    private readonly PartitionTurns _replays;
    private readonly KeyedQueue<IActorRef> _answers = new(startsInline: true);

    public KvJournal(Config config)
    {
        _journal = ShardedKvPersistence.Get(Context.System).JournalOf(config);
        _payloads = new Payloads((ExtendedActorSystem)Context.System, config.GetString("serializer"));
        (_heads, _replays) = (new PartitionTurns(_journal.Settings), new PartitionTurns(_journal.Settings));
    }

    public override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        await _journal.Writes.WhenDone(persistenceId).ConfigureAwait(false);
        var open = await _journal.OpenToRecoverAsync(persistenceId).ConfigureAwait(false);
        var entity = _journal.Keys.Of(persistenceId);
        long? highest = null;
        await _heads.RunAsync(
            open.Store,
            entity.Partition,
            async () => highest = await open.Store.GetNumberAsync(entity.Head).ConfigureAwait(false))
            .ConfigureAwait(false);
        return highest ?? 0;
    }

    public override async Task ReplayMessagesAsync(
        IActorContext context,
        string persistenceId,
        long fromSequenceNr,
        long toSequenceNr,
        long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        var open = await _journal.OpenAsync().ConfigureAwait(false);
        var entity = _journal.Keys.Of(persistenceId);
        await _replays.RunAsync(open.Store, entity.Partition, async () =>
        {
            var pages = EventRows.ReadAsync(open.Store, entity, fromSequenceNr, toSequenceNr, max);
            await foreach (var events in pages.ConfigureAwait(false))
            {
                events.ForEach(numbered => recoveryCallback(_payloads.FromStored(persistenceId, numbered)));

                // The enumerator would keep them while this recovery waits for its next turn to read.
                events.Clear();
            }

            // The turn lasts until the actor has taken its events, so that they cannot pile up in many mailboxes.
            // Akka answers this message itself, when it comes to it.
            if (Recovering.Value is { } actor && !LocalActors.IsAsk(actor))
            {
                Task handled = actor.Ask<ActorIdentity>(new Identify(null), HandlingMax);
                await handled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }).ConfigureAwait(false);
    }

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        _journal.CheckHealthAsync(cancellationToken);

    protected override bool AroundReceive(Receive receive, object message)
    {
        if (message is ReplayMessages replay)
        {
            Recovering.Value = replay.PersistentActor;
            try
            {
                return base.AroundReceive(receive, message);
            }
            finally
            {
                Recovering.Value = null;
            }
        }

        if (message is not WriteMessages request)
        {
            return base.AroundReceive(receive, message);
        }

        var self = Self;
        var written = WriteAsync([.. request.Messages.OfType<AtomicWrite>()], persistent => AdaptToJournal(persistent));
        _ = _answers.RunAsync(request.PersistentActor, () => WriteAnswers.SendAsync(request, written, self));
        return true;
    }

    protected override async Task<IImmutableList<Exception?>?> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken) =>
        [.. await WriteAsync([.. messages], adapted => adapted).ConfigureAwait(false)];

    protected override async Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
    {
        await _journal.Writes.WhenDone(persistenceId).ConfigureAwait(false);
        var open = await _journal.OpenAsync().ConfigureAwait(false);
        await EventDeletion.RunAsync(
            new KeptEvents(open.Store, _journal.Keys),
            _journal.Keys.Of(persistenceId),
            toSequenceNr,
            _journal.Settings.InlineBytesMax,
            _journal.HasProjection()).ConfigureAwait(false);
    }

    /// <returns>For each write, null or the reason for its rejection.</returns>
    private async Task<Exception?[]> WriteAsync(
        AtomicWrite[] writes, Func<IPersistentRepresentation, IPersistentRepresentation> adapt)
    {
        var rejections = new Exception?[writes.Length];

        // An actor writes only under its own ID, but other senders may mix them.
        var runs = new List<Task>(1);
        for (var (first, end) = (0, 1); first < writes.Length; end++)
        {
            if (end == writes.Length || writes[end].PersistenceId != writes[first].PersistenceId)
            {
                var run = first..end;
                runs.Add(_journal.Writes.RunAsync(writes[first].PersistenceId, async () =>
                {
                    var open = await _journal.OpenAsync().ConfigureAwait(false);
                    await _payloads.LearnLevelAsync(open.Store.Store, open.Store.Cancellation).ConfigureAwait(false);
                    await open.Writer.WriteAsync(
                        new ArraySegment<AtomicWrite>(writes)[run],
                        persistent => _payloads.ToStored(adapt(persistent)),
                        new ArraySegment<Exception?>(rejections)[run]).ConfigureAwait(false);
                }));
                first = end;
            }
        }

        await Task.WhenAll(runs).ConfigureAwait(false);
        return rejections;
    }
}
