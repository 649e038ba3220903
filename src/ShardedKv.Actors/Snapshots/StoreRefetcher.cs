using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Replicas;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Snapshots;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Snapshots;

/// <summary>Stands in for a replica whose store is withdrawn, until another store is in its place: asks the group's other members for theirs, one
/// after the other, for as long as it takes. The replica's journal is not touched; with it, what it has promised its group holds.</summary>
/// <param name="first">As for <see cref="StoreSources"/>.</param>
internal sealed class StoreRefetcher(ReplicaSpec spec, NodeName? first) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly StoreSources _sources = new(spec.Replica, first);
    private ReplicaFiles _files = null!;
    private IActorRef _fetcher = ActorRefs.Nobody;
    private int _fetches;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override SupervisorStrategy SupervisorStrategy() => Akka.Actor.SupervisorStrategy.StoppingStrategy;

    protected override void PreStart()
    {
        _files = ReplicaFiles.Open(spec.StorePath);
        Self.Tell(TryDue.Instance);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case TryDue:
                Try();
                break;
            case SnapshotArrived { Sent.Step: SnapshotStep.AskManifest or SnapshotStep.AskChunks } asked:
                asked.Link.Tell(new SendSnapshot(spec.Group, spec.Replica, asked.Sent.From, asked.Sent.Id, SnapshotStep.Gone.Instance));
                break;
            case SnapshotArrived arrived:
                _fetcher.Tell(arrived.Sent);
                break;
            case StoreEvent.Staged staged:
                PutInPlace(staged.Path);
                break;
            case StoreEvent.NotInstalled failed:
                Later(failed.Reason);
                break;
            case Terminated:
                Later("the fetch stopped unexpectedly");
                break;
            case Requests requests:
                requests.Origin.Tell(new Replies([.. requests.Items.Select(r => new RequestReply(r.Correlation, new NotLeader(null) { NothingDone = true }))]));
                break;
            default:
                // What is for the replica: it is down.
                break;
        }
    }

    private void Try()
    {
        if (_sources.Next(spec.ReplicaLocations.Nodes, spec.ReplicaLocations.ReadOnly) is not { } source)
        {
            Later("its group has no other member. Stop the node, put back intact copies of the store's files and run "
                + "`skv repair`, or restore a backup into a new cluster with `skv restore`");
            return;
        }

        var wanted = WantedSnapshot.Asked(source);
        if (spec.ReplicaLocations.LinkTo(wanted.Source) is not { } link)
        {
            Later($"this node has no link to the node of {wanted.Source}");
            return;
        }

        var path = _files.Stage(wanted.Id);
        _fetcher = Context.ActorOf(
            Props.Create(() => new SnapshotFetcher(spec.Group, spec.Replica, wanted, link, path, spec.Settings.Snapshot,
                spec.Settings.Store, spec.DiskSpace)).OnDiskThreads(), $"fetch-{++_fetches}");
        Context.Watch(_fetcher);
    }

    private void PutInPlace(string staged)
    {
        try
        {
            _files.SwitchTo(staged);
            WithdrawnStore.Unmark(spec.StorePath);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Later($"disk error: {failure.Message}");
            return;
        }

        spec.Counters.SnapshotsFetched.Add();
        _log.Warning(
            "Group {0}: {1} has replaced its store with a copy from another replica", spec.Group, spec.Replica);
        Context.Stop(Self);
    }

    private void Later(string reason)
    {
        if (!_fetcher.IsNobody())
        {
            Context.Unwatch(_fetcher);
            _fetcher = ActorRefs.Nobody;
        }

        _log.Warning(
            "Group {0}: {1} could not fetch a replacement store and will try again in {2}: {3}",
            spec.Group, spec.Replica, Pause, reason);
        Timers.StartSingleTimer(nameof(TryDue), TryDue.Instance, Pause);
    }

    private sealed class TryDue
    {
        public static readonly TryDue Instance = new();
    }
}
