using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Failures;
using ShardedKv.Engine.Drivers;
using ShardedKv.Storage;
using ShardedKv.Storage.Logs;

namespace ShardedKv.Actors.Journals;

/// <summary>
/// An Akka.Persistence journal that stores its events in a <see cref="SegmentedLog"/>, so that the pending writes of
/// all its actors share one append and one sync.
/// </summary>
/// <remarks>
/// Its settings are under <c>sharded-kv.journal.segmented-log</c> in reference.conf. It does not store tags, and
/// supports no queries. A node's replicas recover through this actor, but write to the log directly.
/// </remarks>
internal sealed class SegmentedLogJournal : AsyncWriteJournal
{
    private readonly Config _config;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private EventSerializer? _serializer;
    private readonly Lock _opening = new();
    private volatile SegmentedLog? _events;
    private ExtendedActorSystem _system = null!;
    private string _name = "";
    private string _directory = "";
    private Exception? _failure;

    /// <param name="config">The plugin's section of the configuration.</param>
    public SegmentedLogJournal(Config config)
    {
        _config = config;
    }

    // If the log could not be opened, every operation fails with that cause. Actors then fail their recovery at once
    // instead of waiting for a timeout.
    private SegmentedLog Events => _events
        ?? throw new InvalidOperationException($"The segmented log did not start: {_failure?.Message}", _failure);

    /// <inheritdoc />
    /// <remarks>
    /// The result includes all writes queued before this call, even those of the actor's previous incarnation.
    /// </remarks>
    public override Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken)
    {
        ReopenAfterShortage();
        return Events.HighestAsync(persistenceId);
    }

    /// <inheritdoc />
    public override Task ReplayMessagesAsync(
        IActorContext context,
        string persistenceId,
        long fromSequenceNr,
        long toSequenceNr,
        long max,
        Action<IPersistentRepresentation> recoveryCallback) =>
        Events.ReplayAsync(
            persistenceId,
            fromSequenceNr,
            toSequenceNr,
            max,
            (sequenceNr, bytes) => recoveryCallback(_serializer!.ToEvent(persistenceId, sequenceNr, bytes)));

    /// <inheritdoc />
    protected override void PreStart()
    {
        base.PreStart();
        (_system, _name) = ((ExtendedActorSystem)Context.System, Self.Path.Name);
        if (_name != SegmentedLogSettings.Section && _system.Settings.HasCluster)
        {
            _log.Warning(
                "The journal '{0}' keeps its events on this node only, so an actor that moves to another node recovers "
                + "without them. In a cluster, use the replicated journal of the package ShardedKv.Persistence.",
                _name);
        }

        Open();
    }

    /// <inheritdoc />
    protected override void PostStop()
    {
        lock (_opening)
        {
            Close();
            _failure = new ObjectDisposedException(nameof(SegmentedLogJournal));
        }

        base.PostStop();
    }

    /// <inheritdoc />
    protected override async Task<IImmutableList<Exception?>?> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        // The events belong to their senders, so they are serialized on the actor's thread, before the first await.
        var events = Events;
        var (writes, rejections) = _serializer!.ToWrites(messages, events.Refusal);
        if (writes.Count > 0)
        {
            await events.AppendAsync(writes).ConfigureAwait(false);
        }

        return rejections;
    }

    /// <inheritdoc />
    protected override Task DeleteMessagesToAsync(
        string persistenceId, long toSequenceNr, CancellationToken cancellationToken) =>
        Events.DeleteAsync(persistenceId, toSequenceNr);

    /// <inheritdoc />
    protected override bool ReceivePluginInternal(object message)
    {
        if (message is UseLog use)
        {
            use.Action(Events);
            return true;
        }

        return false;
    }

    private void Open()
    {
        try
        {
            var settings = SegmentedLogSettings.Read(_system, _config, _name);
            _serializer = new EventSerializer(_system, settings.Serializer);
            var events = SegmentedLog.Open(settings.Directory, settings.Options);
            GroupCommit.BatchCompletionsOf(events);
            (_events, _directory, _failure) = (events, settings.Directory, null);
            OpenLogs.Add(_directory, events);
            if (events.CutBytes > 0)
            {
                _log.Info(
                    "The log in {0} ended with an incomplete write of {1} bytes, "
                    + "which was never acknowledged and is discarded",
                    _directory,
                    events.CutBytes);
            }
        }
        catch (Exception failure) when (ResourceShortage.IsCauseOf(failure))
        {
            _failure = failure;
            _log.Error("The journal cannot be opened now: {0}", ResourceShortage.Describe(failure));
        }
        catch (Exception failure) when (failure is LogException or Settings.SettingsException)
        {
            _failure = failure;
            _log.Error(
                failure, "The journal failed to start, so all its reads and writes will fail: {0}", failure.Message);
        }
    }

    private void Close()
    {
        if (_events is { } events)
        {
            _events = null;
            OpenLogs.Remove(_directory, events);
            events.Dispose();
        }
    }

    /// <summary>
    /// Reopens the log if a resource shortage stopped it or kept it from opening. Opening recovers from the files, as
    /// after a crash. Every actor's recovery first asks for the highest sequence number, so the delays between the
    /// actors' restarts serve as the backoff.
    /// </summary>
    private void ReopenAfterShortage()
    {
        lock (_opening)
        {
            var failure = _events is { } events ? events.Status.Failure : _failure;
            if (failure is not null && JournalFailures.StopReasonOf(failure) == StopCause.ResourceShortage)
            {
                _log.Warning("Reopening the journal after this failure: {0}", ResourceShortage.Describe(failure));
                _failure = failure;
                Close();
                Open();
            }
        }
    }

    /// <summary>A message with which tests run an action on the underlying log.</summary>
    internal sealed record UseLog(Action<SegmentedLog> Action);
}
