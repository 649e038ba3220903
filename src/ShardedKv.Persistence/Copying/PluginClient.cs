using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;

namespace ShardedKv.Persistence.Copying;

/// <summary>An event as a journal holds it, with its tags in ordinal order.</summary>
internal sealed record CopiedEvent(IPersistentRepresentation Persistent, string[] Tags)
{
    public string Id => Persistent.PersistenceId;

    public long SequenceNr => Persistent.SequenceNr;

    public IPersistentRepresentation WithTags() =>
        Tags.Length == 0 ? Persistent : Persistent.WithPayload(new Tagged(Persistent.Payload, Tags));
}

/// <summary>Reads and writes any plugin with the messages that persistent actors use, and with its queries.</summary>
/// <remarks>Only a replay has an event's manifest and writer, and only a query has its tags.</remarks>
internal sealed class PluginClient
{
    private readonly ActorSystem _system;
    private readonly JournalCopyOptions _options;
    private readonly IActorRef _journal;
    private readonly IActorRef? _snapshots;

    public PluginClient(ActorSystem system, PersistencePlugins plugins, JournalCopyOptions options, CancellationToken cancellation)
    {
        (_system, Plugins, _options, Cancellation) = (system, plugins, options, cancellation);
        if (plugins.ReadJournal is not (ICurrentPersistenceIdsQuery and ICurrentEventsByPersistenceIdQuery))
        {
            throw new ArgumentException(
                $"The read journal of {plugins.Journal} must offer CurrentPersistenceIds and CurrentEventsByPersistenceId.");
        }

        if (system.Settings.Config.GetConfig($"{plugins.Journal}.event-adapter-bindings")?.AsEnumerable().Any() == true)
        {
            throw new ArgumentException(
                $"{plugins.Journal} has event adapters, which would change the events on their way. "
                + "Run the copy in an actor system that has the application's serializers, but no adapters.");
        }

        var persistence = Akka.Persistence.Persistence.Instance.Apply(system);
        _journal = persistence.JournalFor(plugins.Journal);
        _snapshots = plugins.SnapshotStore is null ? null : persistence.SnapshotStoreFor(plugins.SnapshotStore);
    }

    public PersistencePlugins Plugins { get; }

    public CancellationToken Cancellation { get; }

    public IAsyncEnumerable<string> Ids =>
        ((ICurrentPersistenceIdsQuery)Plugins.ReadJournal).CurrentPersistenceIds().RunAsAsyncEnumerable(_system);

    public async Task<long> HighestAsync(string id) => (await ReplayAsync(id, 1, 0, 0).ConfigureAwait(false)).Highest;

    public async Task<(List<IPersistentRepresentation> Events, long Highest)> ReplayAsync(string id, long from, long to, long max)
    {
        var answers = await AskAsync(
            $"replay '{id}'",
            actor => _journal.Tell(new ReplayMessages(from, to, max, id, actor)),
            answer => answer is not ReplayedMessage).ConfigureAwait(false);
        var events = answers.OfType<ReplayedMessage>().Select(replayed => replayed.Persistent)
            .Select(persistent => persistent.Payload is Tagged tagged ? persistent.WithPayload(tagged.Payload) : persistent);
        return ([.. events], ((RecoverySuccess)answers[^1]).HighestSequenceNr);
    }

    /// <param name="known">Envelopes of this ID that have been read already, by sequence number.</param>
    public async Task<List<CopiedEvent>> ReadAsync(
        string id, long from, long to, long max, IReadOnlyDictionary<long, EventEnvelope>? known = null)
    {
        var events = (await ReplayAsync(id, from, to, max).ConfigureAwait(false)).Events;
        if (events.Count > 0 && (known is null || !events.TrueForAll(persistent => known.ContainsKey(persistent.SequenceNr))))
        {
            var envelopes = await ((ICurrentEventsByPersistenceIdQuery)Plugins.ReadJournal)
                .CurrentEventsByPersistenceId(id, events[0].SequenceNr, events[^1].SequenceNr)
                .RunWith(Sink.Seq<EventEnvelope>(), _system).WaitAsync(_options.Timeout, Cancellation).ConfigureAwait(false);
            known = envelopes.DistinctBy(envelope => envelope.SequenceNr).ToDictionary(envelope => envelope.SequenceNr);
        }

        return events.ConvertAll(persistent => known!.GetValueOrDefault(persistent.SequenceNr) is { } envelope
            ? new CopiedEvent(persistent, [.. (_options.TagsOf?.Invoke(envelope) ?? envelope.Tags ?? []).Distinct().Order(StringComparer.Ordinal)])
            : throw new KvPersistenceException(
                $"{Plugins.Journal} replays event {persistent.SequenceNr} of '{id}', but its query does not show it. "
                + "If the event has just been deleted, run the copy again."));
    }

    /// <param name="events">Of one persistence ID.</param>
    public Task WriteAsync(IReadOnlyList<CopiedEvent> events)
    {
        var write = new AtomicWrite(events.Select(copied => copied.WithTags()).ToImmutableArray());
        var last = write.HighestSequenceNr;
        return AskAsync(
            $"write event {write.LowestSequenceNr} of '{write.PersistenceId}'",
            actor => _journal.Tell(new WriteMessages([write], actor, 1)),
            answer => FailureIn(answer) is not null || (answer as WriteMessageSuccess)?.Persistent.SequenceNr == last);
    }

    public Task DeleteAsync(string id, long to) =>
        AskAsync($"delete events of '{id}'", actor => _journal.Tell(new DeleteMessagesTo(id, to, actor)), _ => true);

    /// <returns>The newest snapshot up to a number; null if there is none, or no snapshot store.</returns>
    public async Task<SelectedSnapshot?> LoadAsync(string id, long to)
    {
        if (_snapshots is null || to < 0)
        {
            return null;
        }

        var load = new LoadSnapshot(id, new SnapshotSelectionCriteria(to), to);
        var answers = await AskAsync($"load a snapshot of '{id}'", actor => _snapshots.Tell(load, actor), _ => true).ConfigureAwait(false);
        return ((LoadSnapshotResult)answers[0]).Snapshot;
    }

    public Task SaveAsync(SelectedSnapshot snapshot) => AskAsync(
        $"save snapshot {snapshot.Metadata.SequenceNr} of '{snapshot.Metadata.PersistenceId}'",
        actor => _snapshots!.Tell(new SaveSnapshot(snapshot.Metadata, snapshot.Snapshot), actor),
        _ => true);

    private static Exception? FailureIn(object answer) => answer switch
    {
        ReplayMessagesFailure failure => failure.Cause,
        WriteMessagesFailed failure => failure.Cause,
        WriteMessageRejected rejection => rejection.Cause,
        DeleteMessagesFailure failure => failure.Cause,
        LoadSnapshotFailed failure => failure.Cause,
        SaveSnapshotFailure failure => failure.Cause,
        _ => null,
    };

    private async Task<List<object>> AskAsync(string action, Action<IActorRef> send, Func<object, bool> isLast)
    {
        var answered = new TaskCompletionSource<List<object>>(TaskCreationOptions.RunContinuationsAsynchronously);
        var collector = _system.ActorOf(Props.Create<Collector>(answered, isLast));
        try
        {
            send(collector);
            var answers = await answered.Task.WaitAsync(_options.Timeout, Cancellation).ConfigureAwait(false);
            return FailureIn(answers[^1]) is { } cause
                ? throw new KvPersistenceException($"{Plugins.Journal} cannot {action}: {cause.Message}", cause)
                : answers;
        }
        catch (TimeoutException timeout)
        {
            throw new KvPersistenceException($"{Plugins.Journal} did not {action} within {_options.Timeout}.", timeout);
        }
        finally
        {
            _system.Stop(collector);
        }
    }

    private sealed class Collector(TaskCompletionSource<List<object>> answered, Func<object, bool> isLast) : UntypedActor
    {
        private readonly List<object> _answers = [];

        protected override void OnReceive(object message)
        {
            if (!answered.Task.IsCompleted)
            {
                _answers.Add(message);
                _ = isLast(message) && answered.TrySetResult(_answers);
            }
        }
    }
}
