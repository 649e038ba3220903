using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Settings;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Snapshots;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Snapshots;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Actors.Snapshots;

/// <summary>Fetches one snapshot and stages it beside the store; tells its parent Staged or NotInstalled, and ends.</summary>
/// <param name="link">To the source's node.</param>
/// <param name="stagedPath">Where the store is staged.</param>
/// <param name="store">Says which engine and format the store gets.</param>
#pragma warning disable CA1001 // An actor disposes in PostStop.
internal sealed class SnapshotFetcher(
    GroupId group, ReplicaId self, WantedSnapshot snapshot, IActorRef link, string stagedPath, SnapshotSettings settings,
    OrderedStoreOptions store, DiskBudget room)
    : UntypedActor, IWithTimers
#pragma warning restore CA1001
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly SnapshotFetch _fetch = new(settings.Fetch);
    private readonly bool _takesCheckpoint = store.Engine() == StoreEngine.RocksDb;
    private readonly RunningFetches _running = RunningFetches.Of(Context.System);
    private ISnapshotStaging? _staging;
    private DiskBudget.Claimed? _claim;
    private SnapshotManifest? _manifest;
    private RunningFetches.Measured? _measured;
    private long _chunksWhenDue;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        _running.Began();
        _chunksWhenDue = _running.Chunks;
        CarryOut(_fetch.Start());
        Timers.StartPeriodicTimer(nameof(RetryDue), RetryDue.Instance, settings.Retry);
    }

    // Unfinished, it is deleted: the process may go on without this replica.
    protected override void PostStop()
    {
        _running.Ended();
        Release();
    }

    protected override void OnReceive(object message)
    {
        _fetch.ShareAmong(Math.Max(1, _running.Count));
        try
        {
            switch (message)
            {
                case SendSnapshot sent when sent.Id == snapshot.Id && sent.From == snapshot.Source:
                    CarryOut(_fetch.Receive(sent.Step));
                    break;
                case SendSnapshot:
                    break;
                case RetryDue:
                    var chunks = _running.Chunks;
                    CarryOut(_fetch.CheckTimeout(mayBeQueued: settings.SharesSlowLink && chunks != _chunksWhenDue));
                    _chunksWhenDue = chunks;
                    break;
                default:
                    Unhandled(message);
                    break;
            }
        }
        catch (StoreException failure) when (failure.InnerException is DiskFullException noSpace)
        {
            room.NoteRefusedCopy();
            FailAfterPause(noSpace.Message);
        }
        catch (Exception failure) when (failure is StoreException or IOException or UnauthorizedAccessException)
        {
            Fail(failure.Message);
        }
    }

    private void CarryOut(FetchEffect? effect)
    {
        while (effect is not null)
        {
            effect = Do(effect);
        }
    }

    /// <returns>What follows; null: nothing now.</returns>
    private FetchEffect? Do(FetchEffect effect)
    {
        switch (effect)
        {
            case FetchEffect.Ask ask:
                var question = ask.Question is SnapshotStep.AskManifest && _takesCheckpoint
                    ? new SnapshotStep.AskManifest { CheckpointFormat = RocksState.Format }
                    : ask.Question;
                link.Tell(new SendSnapshot(group, self, snapshot.Source, snapshot.Id, question));
                return null;
            case FetchEffect.Begin begin:
                return Begin(begin.Manifest);
            case FetchEffect.Add add:
                _running.TookChunk();
                _claim!.Take(add.Record.Length);
                if (!_staging!.TryAdd(add.Record))
                {
                    return Damaged($"chunk {add.Number}");
                }

                _measured!.Took(_manifest!.BytesOf(add.Number));
                return _fetch.Added();
            case FetchEffect.Finish:
                _staging!.Finish();
                EndMeasurement(isComplete: true);
                Context.Parent.Tell(new StoreEvent.Staged(snapshot.Id, stagedPath));
                Context.Stop(Self);
                return null;
            case FetchEffect.Fail failed:
                Fail(failed.Reason);
                return null;
            default:
                throw new InvalidOperationException($"no case for {effect.GetType().Name}");
        }
    }

    private FetchEffect? Begin(ReadOnlyMemory<byte> bytes)
    {
        SnapshotManifest manifest;
        try
        {
            manifest = SnapshotManifest.Decode(bytes.Span);
        }
        catch (StoreException damage) when (damage.Failure == StoreFailure.Corrupt)
        {
            return Damaged("its manifest");
        }

        if (manifest.Id != snapshot.Id || manifest.Group != group || (snapshot.Position ?? manifest.Position) != manifest.Position)
        {
            return new FetchEffect.Fail($"the source replica sent a different snapshot, {manifest}");
        }

        if (manifest.IsCheckpoint && !_takesCheckpoint)
        {
            // The source has seen that in the question, and its next snapshot has rows.
            Context.Parent.Tell(new StoreEvent.NotInstalled(snapshot.Id, "this node does not use RocksDB") { NeedsRows = true });
            Context.Stop(Self);
            return null;
        }

        _claim = room.Claim(stagedPath, manifest.Bytes, $"receive a copy of group {group}");
        _staging = manifest.IsCheckpoint
            ? new CheckpointStaging(manifest, stagedPath, store)
            : new SnapshotStaging(manifest, stagedPath, store);
        _manifest = manifest;
        _measured = _running.Measure(new TransferRow(group.Value, self.Value, 0, manifest.Bytes));
        _log.Info(
            "Replica {0} of {1} is fetching {2}: {3} bytes in {4} chunks",
            self, group, snapshot, manifest.Bytes, manifest.Chunks);
        return _fetch.Begun(manifest.Chunks);
    }

    private FetchEffect Damaged(string what)
    {
        _log.Warning("Group {0}: {1} of {2} fails its checksum", group, what, snapshot);
        return _fetch.Damaged(what);
    }

    private void Fail(string reason)
    {
        Context.Parent.Tell(new StoreEvent.NotInstalled(snapshot.Id, reason));
        Context.Stop(Self);
    }

    /// <summary>The next fetch begins as soon as this one has failed, so the failure is reported late.</summary>
    private void FailAfterPause(string reason)
    {
        Release();
        Timers.CancelAll();
        var failed = new StoreEvent.NotInstalled(snapshot.Id, reason, LacksSpace: true);
        Timers.StartSingleTimer(nameof(FailAfterPause), failed, settings.NoSpacePause);
        Become(message =>
        {
            if (message is StoreEvent.NotInstalled)
            {
                Context.Parent.Tell(message);
                Context.Stop(Self);
            }
        });
    }

    private void EndMeasurement(bool isComplete)
    {
        _measured?.End(isComplete);
        _measured = null;
    }

    private void Release()
    {
        EndMeasurement(isComplete: false);
        _claim?.Dispose();
        _staging?.Dispose();
        _staging = null;
    }

    private sealed class RetryDue
    {
        public static readonly RetryDue Instance = new();
    }
}
