using System.Diagnostics;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Snapshots;
using ShardedKv.Actors.Threads;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Snapshots;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Actors.Replicas;

/// <summary>Delegates a replica's snapshot effects to the actors that make, fetch and install snapshots, and passes
/// their results and the store's events back to the replica. It runs inside <see cref="ReplicaActor"/>, and never
/// blocks.</summary>
internal sealed class SnapshotTransfers
{
    private static readonly TimeSpan NoSpaceLogInterval = TimeSpan.FromMinutes(5);

    private readonly ReplicaSpec _spec;
    private readonly GroupStore _store;
    private readonly IActorRef _applier;
    private readonly IActorContext _context;
    private readonly ILoggingAdapter _log;
    private readonly IActorRef _source;
    private IActorRef _fetcher = ActorRefs.Nobody;
    private string? _staged;
    private int _fetches;
    private long? _noSpaceLoggedAt;

    public SnapshotTransfers(
        ReplicaSpec spec, GroupStore store, IActorRef applier, IActorContext context, ILoggingAdapter log)
    {
        _spec = spec;
        _store = store;
        _applier = applier;
        _context = context;
        _log = log;
        Func<HeldStore> hold = store.HoldLong;
        Func<SnapshotId, string> pathOf = store.Files.Snapshot;
        _source = context.ActorOf(
            Props.Create(() => new SnapshotSource(
                spec.Group, spec.Replica, hold, pathOf, spec.Settings.Snapshot, spec.DiskSpace)).OnDiskThreads(),
            "snapshots");
    }

    /// <param name="effect">One of the four snapshot effects. Any other throws.</param>
    public void CarryOut(DriverEffect effect)
    {
        switch (effect)
        {
            case MakeSnapshot make:
                _source.Tell(new SnapshotSource.Make(make.Id));
                break;
            case DropSnapshot drop:
                _source.Tell(new SnapshotSource.Drop(drop.Id));
                break;
            case FetchSnapshot fetch:
                Fetch(fetch.Snapshot);
                break;
            case SwapStore swap:
                _applier.Tell(new SwapStoreTo(swap.Snapshot, _staged!));
                break;
            default:
                throw new InvalidOperationException($"no case for {effect.GetType().Name}");
        }
    }

    /// <summary>Routes a request to the actor that serves this replica's snapshots, and an answer to the current
    /// fetch.</summary>
    public void Receive(SnapshotArrived arrived)
    {
        if (arrived.Sent.Step is SnapshotStep.AskManifest or SnapshotStep.AskChunks)
        {
            var isReadOnly = _spec.ReplicaLocations.ReadOnly.Contains(arrived.Sent.From);
            _source.Tell(isReadOnly ? new SnapshotSource.AskedByReadOnly(arrived) : arrived);
        }
        else
        {
            _fetcher.Tell(arrived.Sent);
        }
    }

    public void Handle(StoreEvent news, GroupReplica<Caller> replica)
    {
        switch (news)
        {
            case StoreEvent.Durable durable:
                replica.StoreDurable(durable.Index);
                break;
            case StoreEvent.Failed failed:
                replica.Failed(failed.End, failed.Reason);
                break;
            case StoreEvent.SnapshotMade made:
                _spec.Counters.SnapshotsMade.Add();
                replica.SnapshotMade(made.Id, made.Position);
                break;
            case StoreEvent.SnapshotNotMade { LacksSpace: true } notMade:
                LogNoDiskSpace(notMade.Reason);
                replica.SnapshotNotMade(notMade.Id);
                break;
            case StoreEvent.SnapshotNotMade notMade:
                _log.Warning(
                    "Group {0}: could not create {1}, and will try again while a replica needs it: {2}",
                    _spec.Group, notMade.Id, notMade.Reason);
                replica.SnapshotNotMade(notMade.Id);
                break;
            case StoreEvent.Staged staged:
                EndFetch(staged.Path);
                replica.SnapshotStaged(staged.Id);
                break;
            case StoreEvent.NotInstalled { LacksSpace: true } failed:
                LogNoDiskSpace(failed.Reason);
                EndFetch(null);
                replica.SnapshotFailed(failed.Id);
                break;
            case StoreEvent.NotInstalled { NeedsRows: true } failed:
                _log.Info(
                    "Replica {0} of {1} has asked for a snapshot in another format, because {2}",
                    _spec.Replica, _spec.Group, failed.Reason);
                EndFetch(null);
                replica.SnapshotFailed(failed.Id);
                break;
            case StoreEvent.NotInstalled failed:
                _log.Error(
                    "Replica {0} of {1} could not install {2}; its store is unchanged: {3}",
                    _spec.Replica, _spec.Group, failed.Id, failed.Reason);
                EndFetch(null);
                replica.SnapshotFailed(failed.Id);
                break;
            case StoreEvent.Swapped swapped:
                _spec.Counters.SnapshotsFetched.Add();
                _log.Info("Replica {0} of {1} has installed {2}", _spec.Replica, _spec.Group, swapped.Id);
                EndFetch(null);
                replica.StoreSwapped(swapped.Id, _store.Shards?.HandOffs);
                break;
            default:
                throw new InvalidOperationException($"no case for {news.GetType().Name}");
        }
    }

    private void Fetch(SnapshotReference snapshot)
    {
        if (_spec.ReplicaLocations.LinkTo(snapshot.Source) is { } link)
        {
            var (spec, path, wanted) = (_spec, _store.Files.Stage(snapshot.Id), WantedSnapshot.Of(snapshot));
            var isReadOnly = spec.ReplicaLocations.ReadOnly.Contains(spec.Replica);
            var settings = spec.Settings.Snapshot with { SharesSlowLink = isReadOnly };
            var fetcher = Props.Create(() => new SnapshotFetcher(
                spec.Group, spec.Replica, wanted, link, path, settings, spec.Settings.Store, spec.DiskSpace));
            _fetcher = _context.ActorOf(fetcher.OnDiskThreads(), $"fetch-{++_fetches}");
        }
        else
        {
            _context.Self.Tell(
                new StoreEvent.NotInstalled(snapshot.Id, $"this node has no link to the node of {snapshot.Source}"));
        }
    }

    private void LogNoDiskSpace(string reason)
    {
        if (_noSpaceLoggedAt is not { } last || Stopwatch.GetElapsedTime(last) >= NoSpaceLogInterval)
        {
            _noSpaceLoggedAt = Stopwatch.GetTimestamp();
            var pause = _spec.Settings.Snapshot.NoSpacePause.TotalSeconds;
            _log.Warning("{0} Free up space on that disk; the node tries again every {1} s.", reason, pause);
        }
    }

    private void EndFetch(string? staged)
    {
        _fetcher = ActorRefs.Nobody;
        _staged = staged;
    }
}
