using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Snapshots;

/// <summary>The snapshot store plugin. The calls for one persistence ID take effect in their order.</summary>
internal sealed class KvSnapshotStore : SnapshotStore
{
    private readonly JournalAccess _journal;
    private readonly Payloads _payloads;
    private readonly PartitionTurns _loads;

    public KvSnapshotStore(Config config)
    {
        _journal = ShardedKvPersistence.Get(Context.System).JournalOf(config);
        _payloads = new Payloads((ExtendedActorSystem)Context.System, config.GetString("serializer"));
        _loads = new PartitionTurns(_journal.Settings);
    }

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        _journal.CheckHealthAsync(cancellationToken);

    /// <summary>Keeps a failed save from the base class, which would delete the snapshot with that sequence number.
    /// That can be an earlier, good one, and a save here is atomic, so it leaves nothing to clean up.</summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        if (message is not SaveSnapshotFailure)
        {
            return base.AroundReceive(receive, message);
        }

        Sender.Tell(message);
        return true;
    }

    protected override async Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        StoredSnapshot? found = null;
        await InTurnAsync(persistenceId, async rows =>
        {
            var store = (await _journal.OpenToRecoverAsync(persistenceId).ConfigureAwait(false)).Store;
            await _loads.RunAsync(
                store,
                _journal.Keys.Of(persistenceId).Partition,
                async () => found = await rows.NewestAsync(criteria).ConfigureAwait(false)).ConfigureAwait(false);
        }).ConfigureAwait(false);
        return found is null ? null : new SelectedSnapshot(
            new SnapshotMetadata(persistenceId, found.SequenceNr, new DateTime(found.Timestamp, DateTimeKind.Utc)),
            _payloads.Deserialize(found.Type, found.Bytes));
    }

    protected override Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken) =>
        InTurnAsync(metadata.PersistenceId, async rows =>
        {
            var store = (await _journal.OpenAsync().ConfigureAwait(false)).Store;
            await _payloads.LearnLevelAsync(store.Store, store.Cancellation).ConfigureAwait(false);
            var (type, bytes) = Serialize(snapshot);
            var stored = new StoredSnapshot(metadata.SequenceNr, metadata.Timestamp.Ticks, type, bytes);
            await rows.SaveAsync(stored, _journal.Settings.InlineBytesMax).ConfigureAwait(false);
        });

    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        var latest = metadata.Timestamp == DateTime.MinValue ? DateTime.MaxValue : metadata.Timestamp;
        var criteria = new SnapshotSelectionCriteria(metadata.SequenceNr, latest, metadata.SequenceNr);
        return DeleteAsync(metadata.PersistenceId, criteria, cancellationToken);
    }

    protected override Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        InTurnAsync(persistenceId, rows => rows.DeleteAsync(criteria));

    private (PayloadType Type, byte[] Bytes) Serialize(object snapshot)
    {
        try
        {
            return _payloads.Serialize(snapshot);
        }
        catch (NotSupportedException refusal)
        {
            throw new NotSupportedException(
                $"{refusal.Message} If the actor goes on changing this object, give SaveSnapshot a copy of it.",
                refusal.InnerException);
        }
    }

    private Task InTurnAsync(string persistenceId, Func<SnapshotRows, Task> work) =>
        _journal.Snapshots.RunAsync(persistenceId, async () =>
        {
            var open = await _journal.OpenAsync().ConfigureAwait(false);
            await work(new SnapshotRows(open.Store, _journal.Keys.Of(persistenceId))).ConfigureAwait(false);
        });
}
