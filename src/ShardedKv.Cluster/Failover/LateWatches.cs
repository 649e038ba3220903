using Akka.Actor;
using Akka.Cluster;
using ShardedKv.Actors.AkkaAdapter;

namespace ShardedKv.Cluster.Failover;

/// <summary>Tells whoever begins to watch a removed member's shard region or coordinator that it has ended.</summary>
/// <remarks>Members learn of a removal at different moments. A region that has learned of it asks the coordinator for
/// the lost shards, and a coordinator that has not yet names their old home again. Akka.NET treats the watch that
/// follows as one outside the cluster, so those shards stay unreachable for about 15 s if the lost member is
/// paused or cut off. Likewise, a region can register with a coordinator on a member that has just left in order, and
/// whose actor system lives on while its node hands over its replicas.</remarks>
internal sealed class LateWatches(Akka.Cluster.Cluster cluster) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>How long after a removal another member may still be unaware of it.</summary>
    private static readonly TimeSpan CheckTime = TimeSpan.FromSeconds(30);

    private readonly RemoteWatches _watches = new((ExtendedActorSystem)Context.System);

    private readonly string _guardian =
        Context.System.Settings.Config.GetString("akka.cluster.sharding.guardian-name", "sharding");

    private readonly HashSet<Address> _removed = [];

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => cluster.Subscribe(Self, typeof(ClusterEvent.MemberRemoved));

    protected override void PostStop() => cluster.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.MemberRemoved { Member.Address: var address }:
                _removed.Add(address);
                Timers.StartSingleTimer(address, new Forget(address), CheckTime);
                CheckSoon();
                break;
            case Forget forget:
                _removed.Remove(forget.Address);
                break;
            case Check:
                _watches.List(Self);
                break;
            case var _ when _removed.Count > 0 && RemoteWatches.In(message) is { } watches:
                End(watches);
                CheckSoon();
                break;
            default:
                break;
        }
    }

    private void CheckSoon() => Timers.StartSingleTimer(nameof(Check), new Check(), CheckInterval);

    private void End(IEnumerable<(IActorRef Watched, IActorRef Watcher)> watches)
    {
        // A new process at the same address has to be a member before a coordinator accepts its regions.
        var gone = _removed.Except(cluster.State.Members.Select(member => member.Address)).ToHashSet();
        foreach (var (watched, watcher) in watches)
        {
            if (gone.Contains(watched.Path.Address) && watched.Path.Elements is ["system", var guardian, ..]
                && guardian == _guardian)
            {
                _watches.End(watched, watcher);
            }
        }
    }

    private sealed record Check : Akka.Event.IDeadLetterSuppression;

    private sealed record Forget(Address Address) : Akka.Event.IDeadLetterSuppression;
}
