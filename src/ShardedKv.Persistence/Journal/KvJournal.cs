using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Deletions;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Recoveries;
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

    /// <summary>An actor's handling is awaited once the replays have handed out so many bytes since the last time.
    /// </summary>
    private const int UnawaitedBytesMax = 256 << 10;

    /// <summary>What a replayed event takes besides its payload.</summary>
    private const int EventBytes = 256;

    /// <summary>The request that the base class is carrying out. It does not pass on who has sent it.</summary>
    private static readonly AsyncLocal<Call?> Current = new();

    private readonly JournalAccess _journal;
    private readonly Payloads _payloads;
    private readonly PartitionTurns _replays;
    private readonly KeyedQueue<IActorRef> _answers = new();
    private readonly Func<IPersistentRepresentation, NumberedEvent> _adaptAndEncode;
    private long _unawaitedBytes;

    public KvJournal(Config config)
    {
        _journal = ShardedKvPersistence.Get(Context.System).JournalOf(config);
        _payloads = new Payloads((ExtendedActorSystem)Context.System, config.GetString("serializer"));
        _replays = new PartitionTurns(_journal.Settings);
        _adaptAndEncode = persistent => _payloads.ToStored(AdaptToJournal(persistent));
    }

    public override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        var call = Current.Value ?? new Call(null);
        using var span = CallSpans.Begin("recover", _journal.Keys.Name, call.Trace);
        try
        {
            var open = await _journal.OpenToRecoverAsync().ConfigureAwait(false);
            var entity = _journal.Keys.Of(persistenceId);
            call.Recovered = await _journal.Recoveries
                .ReplayAsync(open.Store, call.Actor, entity, fromSequenceNr + 1, call.LastWanted).ConfigureAwait(false);
            return call.Recovered.Head?.Highest ?? 0;
        }
        catch (Exception failure) when (span.Fails(failure))
        {
            throw;
        }
    }

    public override async Task ReplayMessagesAsync(
        IActorContext context,
        string persistenceId,
        long fromSequenceNr,
        long toSequenceNr,
        long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        var call = Current.Value ?? new Call(null);
        using var span = CallSpans.Begin("replay", _journal.Keys.Name, call.Trace);
        var open = await _journal.OpenAsync().ConfigureAwait(false);
        var entity = _journal.Keys.Of(persistenceId);
        await _replays.RunAsync(open.Store, entity.Partition, async () =>
        {
            var bytes = 0L;
            var pages = EventRows.ReadAsync(open.Store, entity, fromSequenceNr, toSequenceNr, max, call.Recovered);
            call.Recovered = null;
            await foreach (var events in pages.ConfigureAwait(false))
            {
                foreach (var numbered in events)
                {
                    recoveryCallback(_payloads.FromStored(persistenceId, numbered));
                    bytes += EventBytes + numbered.Event.Payload.Length;
                }

                // The enumerator would keep them while this recovery waits for its next turn to read.
                events.Clear();
            }

            // The turn lasts until the actor has taken its events, so that they cannot pile up in many mailboxes.
            // Akka answers this message itself, when it comes to it. Short replays share one such wait.
            if (call.Actor is { } actor && !LocalActors.IsAsk(actor)
                && Interlocked.Add(ref _unawaitedBytes, bytes) >= UnawaitedBytesMax)
            {
                Volatile.Write(ref _unawaitedBytes, 0);
                Task handled = actor.Ask<ActorIdentity>(new Identify(null), HandlingMax);
                await handled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }).ConfigureAwait(false);
    }

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        _journal.CheckHealthAsync(cancellationToken);

    protected override bool AroundReceive(Receive receive, object message)
    {
        if (message is WriteMessages request)
        {
            _ = AnswerAsync(request, Self);
            return true;
        }

        Current.Value = message switch
        {
            ReplayMessages replay => new(replay.PersistentActor)
            {
                LastWanted = replay.Max > 0 ? replay.ToSequenceNr : 0,
                Trace = TracingStashMailbox.TakeFirstTrace(replay.PersistentActor),
            },
            DeleteMessagesTo delete => new(delete.PersistentActor)
            {
                Fence = _journal.Recoveries.FenceOf(delete.PersistentActor, delete.PersistenceId),
            },
            _ => null,
        };
        try
        {
            return base.AroundReceive(receive, message);
        }
        finally
        {
            Current.Value = null;
        }
    }

    protected override async Task<IImmutableList<Exception?>?> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        AtomicWrite[] writes = [.. messages];
        var rejections = new Exception?[writes.Length];
        await WriteAsync(writes, sender: null, _payloads.ToStored, rejections).ConfigureAwait(false);
        return [.. rejections];
    }

    protected override async Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
    {
        var fence = Current.Value?.Fence;
        await _journal.Writes.WhenDone(persistenceId).ConfigureAwait(false);
        var open = await _journal.OpenAsync().ConfigureAwait(false);
        await EventDeletion.RunAsync(
            new KeptEvents(open.Store, _journal.Keys),
            _journal.Keys.Of(persistenceId),
            fence?.Value,
            toSequenceNr,
            _journal.Settings.InlineBytesMax,
            _journal.HasProjection()).ConfigureAwait(false);
    }

    private async Task AnswerAsync(WriteMessages request, IActorRef self)
    {
        using var turn = _answers.Enter(request.PersistentActor);
        AtomicWrite[] writes = request.Messages as IReadOnlyList<IPersistentEnvelope> is [AtomicWrite only]
            ? [only]
            : [.. request.Messages.OfType<AtomicWrite>()];
        var rejections = new Exception?[writes.Length];
        Exception? failure = null;
        try
        {
            await WriteAsync(writes, request.PersistentActor, _adaptAndEncode, rejections).ConfigureAwait(false);
        }
        catch (Exception cause)
        {
            failure = cause;
        }

        await turn.Begun;
        WriteAnswers.Send(request, failure, rejections, self);
    }

    /// <param name="rejections">Gets the reason for each write that is rejected.</param>
    private Task WriteAsync(
        AtomicWrite[] writes,
        IActorRef? sender,
        Func<IPersistentRepresentation, NumberedEvent> encode,
        Exception?[] rejections)
    {
        // An actor writes only under its own ID, but other senders may mix them.
        Task? all = null;
        for (var (first, end) = (0, 1); first < writes.Length; end++)
        {
            if (end == writes.Length || writes[end].PersistenceId != writes[first].PersistenceId)
            {
                var run =
                    WriteRunAsync(new(writes, first, end - first), sender, encode, new(rejections, first, end - first));
                (all, first) = (all is null ? run : Task.WhenAll(all, run), end);
            }
        }

        return all ?? Task.CompletedTask;
    }

    /// <param name="writes">Of one persistence ID.</param>
    private async Task WriteRunAsync(
        ArraySegment<AtomicWrite> writes,
        IActorRef? sender,
        Func<IPersistentRepresentation, NumberedEvent> encode,
        ArraySegment<Exception?> rejections)
    {
        var id = writes[0].PersistenceId;
        var fence = _journal.Recoveries.FenceOf(sender, id);
        using var turn = _journal.Writes.Enter(id);
        _journal.Recoveries.Writing(id);
        using var span = CallSpans.Source.HasListeners() ? BeginSpan(writes) : null;
        try
        {
            await turn.BegunElsewhere;
            var open = await _journal.OpenAsync().ConfigureAwait(false);
            await _payloads.LearnLevelAsync(open.Store.Store, open.Store.Cancellation).ConfigureAwait(false);
            await open.Events.WriteAsync(writes, fence, encode, rejections).ConfigureAwait(false);
            if (span is not null && rejections.OfType<Exception>().FirstOrDefault() is { } rejection)
            {
                span.Fails(rejection);
            }
        }
        catch (Exception failure) when (span.Fails(failure))
        {
            throw;
        }
    }

    /// <summary>Events of several commands can be written together. Their span is in the first one's trace.</summary>
    private Activity? BeginSpan(IEnumerable<AtomicWrite> writes) => CallSpans.Begin(
        "persist",
        _journal.Keys.Name,
        writes.SelectMany(write => (IImmutableList<IPersistentRepresentation>)write.Payload)
            .Select(persistent => TracedSender.TraceOf(persistent.Sender)).OfType<string>().FirstOrDefault());

    /// <summary>A replay or a deletion, and the actor that has asked for it.</summary>
    private sealed record Call(IActorRef? Actor)
    {
        public long LastWanted { get; init; }

        /// <summary>The trace of the message that has started the actor.</summary>
        public string? Trace { get; init; }

        public ActorFence? Fence { get; init; }

        /// <summary>What the replay has read together with the highest sequence number.</summary>
        public EntityState? Recovered { get; set; }
    }
}
