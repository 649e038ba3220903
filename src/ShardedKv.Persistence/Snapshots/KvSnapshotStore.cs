using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Recoveries;
using ShardedKv.Persistence.Writes;

namespace ShardedKv.Persistence.Snapshots;

/// <summary>The snapshot store plugin. The calls for one persistence ID take effect in their order.</summary>
internal sealed class KvSnapshotStore : SnapshotStore
{
    /// <summary>Who has sent the message that the base class is carrying out, which it does not pass on.</summary>
    private static readonly AsyncLocal<(IActorRef? Actor, ActorFence? Fence)> Current = new();

    private readonly JournalAccess _journal;
    private readonly Payloads _payloads;

    public KvSnapshotStore(Config config)
    {
        _journal = ShardedKvPersistence.Get(Context.System).JournalOf(config);
        _payloads = new Payloads((ExtendedActorSystem)Context.System, config.GetString("serializer"));
    }

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        _journal.CheckHealthAsync(cancellationToken);

    protected override bool AroundReceive(Receive receive, object message)
    {
        // After a failure, the base class would delete the snapshot with that sequence number. That can be an earlier,
        // good one, and a save here is atomic, so it leaves nothing to clean up.
        if (message is SaveSnapshotSuccess or SaveSnapshotFailure)
        {
            Sender.Tell(message);
            _journal.Recoveries.CountSave(Sender, -1);
            return true;
        }

        _journal.Recoveries.CountSave(message is SaveSnapshot ? Sender : null, 1);
        var changed = message switch
        {
            SaveSnapshot save => save.Metadata.PersistenceId,
            DeleteSnapshot delete => delete.Metadata.PersistenceId,
            DeleteSnapshots delete => delete.PersistenceId,
            _ => null,
        };
        Current.Value = (Sender, changed is null ? null : _journal.Recoveries.FenceOf(Sender, changed));
        try
        {
            return base.AroundReceive(receive, message);
        }
        finally
        {
            Current.Value = default;
        }
    }

    protected override async Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        StoredSnapshot? found = null;
        using (var turn = _journal.Snapshots.Enter(persistenceId))
        {
            await turn.BegunElsewhere;
            var store = (await _journal.OpenToRecoverAsync().ConfigureAwait(false)).Store;
            var entity = _journal.Keys.Of(persistenceId);
            var rows = new SnapshotRows(store, entity);
            var isThere = await _journal.Recoveries.LoadAsync(
                store,
                Current.Value.Actor,
                entity,
                SnapshotRows.BoundsOf(criteria),
                async row => (found = await rows.ReadAsync(row).ConfigureAwait(false)) is not null)
                .ConfigureAwait(false);
            found = isThere ? found : null;
        }

        return found is null ? null : new SelectedSnapshot(
            new SnapshotMetadata(persistenceId, found.SequenceNr, new DateTime(found.Timestamp, DateTimeKind.Utc)),
            _payloads.Deserialize(found.Type, found.Bytes));
    }

    protected override Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken) =>
        InTurnAsync(metadata.PersistenceId, async (open, rows, fence) =>
        {
            await _payloads.LearnLevelAsync(open.Store.Store, open.Store.Cancellation).ConfigureAwait(false);
            var (type, bytes) = Serialize(snapshot);
            var stored = new StoredSnapshot(metadata.SequenceNr, metadata.Timestamp.Ticks, type, bytes);
            var write = await rows.PrepareAsync(stored, _journal.Settings.InlineBytesMax, Author.Of(fence?.Value))
                .ConfigureAwait(false);
            await open.Entities.StoreAsync(write).ConfigureAwait(false);
            fence?.Stored(0);
        });

    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        var latest = metadata.Timestamp == DateTime.MinValue ? DateTime.MaxValue : metadata.Timestamp;
        var criteria = new SnapshotSelectionCriteria(metadata.SequenceNr, latest, metadata.SequenceNr);
        return DeleteAsync(metadata.PersistenceId, criteria, cancellationToken);
    }

    protected override Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        InTurnAsync(persistenceId, (_, rows, fence) => rows.DeleteAsync(criteria, fence?.Value));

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

    private async Task InTurnAsync(string persistenceId, Func<OpenJournal, SnapshotRows, ActorFence?, Task> work)
    {
        using var turn = _journal.Snapshots.Enter(persistenceId);
        await turn.BegunElsewhere;
        var (open, fence) = (await _journal.OpenAsync().ConfigureAwait(false), Current.Value.Fence);
        var rows = new SnapshotRows(open.Store, fence?.Entity ?? _journal.Keys.Of(persistenceId));
        await work(open, rows, fence).ConfigureAwait(false);
    }
}
