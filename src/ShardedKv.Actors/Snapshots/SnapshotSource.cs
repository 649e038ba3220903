using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Replicas;
using ShardedKv.Actors.Settings;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Snapshots;
using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Snapshots;

namespace ShardedKv.Actors.Snapshots;

/// <summary>Makes a replica's snapshots, on a thread beside the store's, and serves them to whoever fetches. It keeps nothing of who
/// fetches: each question names its chunks.</summary>
/// <param name="hold">Holds the store as it is now.</param>
/// <param name="pathOf">Of a snapshot's file.</param>
#pragma warning disable CA1001 // An actor disposes in PostStop.
internal sealed class SnapshotSource(
    GroupId group, ReplicaId self, Func<HeldStore> hold, Func<SnapshotId, string> pathOf, SnapshotSettings settings,
    DiskBudget room)
    : UntypedActor, IWithTimers
#pragma warning restore CA1001
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<SnapshotId, ISnapshotChunks> _made = [];
    private readonly SnapshotServer<IActorRef> _questions = new();
    private readonly OnDemandSnapshot _asked = new();
    private readonly Queue<SnapshotId> _toMake = new();
    private Task? _making;
    private bool _serves;
    private bool _waitsForRoom;

    // Every node can install rows. The meta group always sends them, because a new node learns from that group's store
    // whether it may use RocksDB. Another group sends them once a replica has asked that cannot install a checkpoint.
    private bool _sendsRows = group == MetaState.MetaGroup;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PostStop()
    {
        _stop.Cancel();
        foreach (var file in _made.Values)
        {
            file.Dispose();
        }

        // A snapshot that is still being written deletes its file itself.
        _ = (_making ?? Task.CompletedTask).ContinueWith(_ => _stop.Dispose(), TaskScheduler.Default);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Make make:
                _toMake.Enqueue(make.Id);
                MakeNext();
                break;
            case Written written:
                Take(written);
                break;
            case PauseIsOver:
                _waitsForRoom = false;
                MakeNext();
                break;
            case Drop drop:
                Forget(drop.Id);
                break;
            case AskedIsOver:
                Forget(_asked.Expire());
                break;
            case SnapshotArrived asked:
                Queue(asked, isReadOnly: false);
                break;
            case AskedByReadOnly asked:
                Queue(asked.Question, isReadOnly: true);
                break;
            case ServeNext:
                _serves = false;
                Serve();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void MakeNext()
    {
        if (_making is not null || _waitsForRoom || !_toMake.TryDequeue(out var id))
        {
            return;
        }

        var (self, asRows, stop) = (Self, _sendsRows, _stop.Token);
        _making = Task.Factory.StartNew(
            () => self.Tell(Write(id, asRows, stop)),
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private Written Write(SnapshotId id, bool asRows, CancellationToken stop)
    {
        try
        {
            using var held = hold();
            if (!asRows && TryCheckpoint(held, id, stop) is { } checkpoint)
            {
                return new Written(id, checkpoint, null);
            }

            using var claim = room.Claim(held.Generation.Store.Path, CopySize.OfStore(held), $"send a copy of group {group}");
            var file = SnapshotWriter.Write(held.Snapshot, id, group, pathOf(id), settings.ChunkBytes, claim, stop);
            return new Written(id, file, null);
        }
        catch (StoreException failure) when (failure.InnerException is DiskFullException noSpace)
        {
            return new Written(id, null, noSpace.Message, LacksSpace: true);
        }
        catch (Exception failure)
        {
            // Whatever it is, the life waits for an answer.
            return new Written(id, null, failure.Message);
        }
    }

    /// <returns>Null if the rows are to be sent instead.</returns>
    private CheckpointSnapshot? TryCheckpoint(HeldStore held, SnapshotId id, CancellationToken stop)
    {
        try
        {
            return CheckpointSnapshot.Suits(held.Generation.Store)
                ? CheckpointSnapshot.Create(held.Generation.Store, id, group, pathOf(id), settings.ChunkBytes, stop)
                : null;
        }
        catch (StoreException failure)
        {
            _log.Warning(
                "Group {0}: {1} could not take a checkpoint of its store, and sends the rows instead: {2}",
                group, self, failure.Message);
            return null;
        }
    }

    private void Take(Written written)
    {
        _making = null;
        if (written.LacksSpace)
        {
            _waitsForRoom = true;
            Timers.StartSingleTimer(nameof(PauseIsOver), PauseIsOver.Instance, settings.NoSpacePause);
        }

        var isAsked = OnDemandSnapshot.IsOnDemandId(written.Id);
        if (written.File is { } file)
        {
            _log.Info("Replica {0} of {1} has created {2}", self, group, file.Manifest);
            _made.Add(written.Id, file);
            _questions.Made(written.Id, file.Manifest.Chunks);
            if (isAsked && !_asked.Made(written.Id))
            {
                Forget(written.Id);
            }
        }
        else if (isAsked)
        {
            _log.Warning("Group {0}: {1} could not create the requested snapshot: {2}", group, self, written.Reason!);
            _asked.NotMade(written.Id);
        }

        if (!isAsked)
        {
            Context.Parent.Tell(written.File is { } made
                ? new StoreEvent.SnapshotMade(written.Id, made.Manifest.Position)
                : new StoreEvent.SnapshotNotMade(written.Id, written.Reason!, written.LacksSpace));
        }

        MakeNext();
    }

    private SnapshotStep Miss(SnapshotQuestion<IActorRef> question)
    {
        var missed = _asked.HandleMissing(question.Id, isManifest: question.Next is null, question.IsOfReadOnly);
        Forget(missed.Drop);
        if (missed.Make is { } id)
        {
            _toMake.Enqueue(id);
            MakeNext();
        }

        return missed.Answer;
    }

    private void Forget(SnapshotId? dropped)
    {
        if (dropped is not { } id)
        {
            return;
        }

        _questions.Drop(id);
        if (_made.Remove(id, out var file))
        {
            file.Dispose();
        }
    }

    private void Queue(SnapshotArrived asked, bool isReadOnly)
    {
        if (OnDemandSnapshot.IsOnDemandId(asked.Sent.Id) && !_asked.Refuses(asked.Sent.Id, isReadOnly))
        {
            Timers.StartSingleTimer(nameof(AskedIsOver), AskedIsOver.Instance, OnDemandSnapshot.IdleTimeout);
        }

        _sendsRows |= asked.Sent.Step is SnapshotStep.AskManifest { CheckpointFormat: not RocksState.Format };
        _questions.Enqueue(asked.Link, asked.Sent.From, asked.Sent.Id, asked.Sent.Step, isReadOnly);
        ServeSoon();
    }

    private void Serve()
    {
        if (_questions.TryNext(out var question, out var isThere))
        {
            var step = !isThere ? Miss(question) : Answer(_made[question.Id], question.Next);
            question.Origin.Tell(new SendSnapshot(group, self, question.From, question.Id, step));
        }

        ServeSoon();
    }

    private SnapshotStep Answer(ISnapshotChunks file, int? chunk) => chunk is { } number ? Read(file, number) : new SnapshotStep.Manifest(file.Manifest.Encode());

    private SnapshotStep Read(ISnapshotChunks file, int chunk)
    {
        try
        {
            return new SnapshotStep.Chunk(chunk, file.Read(chunk));
        }
        catch (StoreException failure)
        {
            _log.Error("Group {0}: chunk {1} of {2} cannot be read: {3}", group, chunk, file.Manifest.Id, failure.Message);
            return SnapshotStep.Gone.Instance;
        }
    }

    private void ServeSoon()
    {
        if (!_serves && _questions.HasQuestions)
        {
            _serves = true;
            Self.Tell(ServeNext.Instance);
        }
    }

    /// <summary>Answered to the parent by SnapshotMade or SnapshotNotMade.</summary>
    internal sealed record Make(SnapshotId Id);

    internal sealed record Drop(SnapshotId Id);

    /// <summary>A question from a read-only node, which gives way to those of other replicas.</summary>
    internal sealed record AskedByReadOnly(SnapshotArrived Question);

    private sealed record Written(SnapshotId Id, ISnapshotChunks? File, string? Reason, bool LacksSpace = false);

    private sealed class PauseIsOver
    {
        public static readonly PauseIsOver Instance = new();
    }

    private sealed class AskedIsOver
    {
        public static readonly AskedIsOver Instance = new();
    }

    private sealed class ServeNext
    {
        public static readonly ServeNext Instance = new();
    }
}
