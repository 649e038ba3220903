using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using ShardedKv.Actors;
using ShardedKv.Actors.AkkaAdapter;
using ShardedKv.Actors.Failover;

namespace ShardedKv.Cluster.Failover;

/// <summary>The downing provider that follows the store's verdicts. Akka.Cluster creates it by its name.</summary>
internal sealed class VerdictDowning : IDowningProvider
{
    private const string Switch = "sharded-kv.failover.enabled";

    private readonly Akka.Cluster.Cluster _cluster;

    public VerdictDowning(ActorSystem system, Akka.Cluster.Cluster cluster)
    {
        // Akka.Cluster may start before the store does.
        AkkaVersions.Require();
        _cluster = cluster;
        LocalMessages.Exempt((ExtendedActorSystem)system, typeof(VerdictDowning).Assembly);
        if (!system.Settings.Config.GetBoolean(Switch))
        {
            throw new ConfigurationException(
                $"The store's downing provider needs {Switch} = on, or it would never down a member.");
        }
    }

    /// <summary>A dead member's lease has run out before its verdict, so there is nothing left to wait for.</summary>
    public TimeSpan DownRemovalMargin => TimeSpan.Zero;

    public Props DowningActorProps => Props.Create(() => new DowningActor(_cluster));

    /// <summary>Tells the store who the members are, and tells Akka.Cluster who is dead.</summary>
    private sealed class DowningActor(Akka.Cluster.Cluster cluster) : UntypedActor
    {
        private readonly SystemMember _member = SystemMember.Get(Context.System);
        private readonly Dictionary<UniqueAddress, Member> _members = [];
        private readonly Queue<CatchUp> _catchingUp = [];
        private Action? _wake;
        private bool _isLeaving;

        protected override void PreStart()
        {
            var self = Self;
            Context.ActorOf(Props.Create(() => new LateWatches(cluster)), "late-watches");
            _member.Declared += _wake = () => self.Tell(Look.Instance, ActorRefs.NoSender);
            cluster.Subscribe(self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));
            _wake();
            _member.CatchUpWithCluster = () =>
            {
                var catchUp = new CatchUp();
                self.Tell(catchUp, ActorRefs.NoSender);
                return catchUp.Done.Task;
            };
        }

        protected override void PostStop()
        {
            _member.Declared -= _wake;
            _member.CatchUpWithCluster = null;

            // A temporary node lives on after it has left Akka.Cluster, and no longer hears who else leaves in order.
            _member.PeersAre([]);
            cluster.Unsubscribe(Self);
        }

        protected override void OnReceive(object message)
        {
            // Akka.Cluster sends its state after all events that led to it. It removes a member only when every other
            // one has seen it downed, so a shard that starts here in its place finds that event among them.
            if (message is CatchUp catchUp)
            {
                _catchingUp.Enqueue(catchUp);
                cluster.SendCurrentClusterState(Self);
                return;
            }

            if (message is ClusterEvent.CurrentClusterState && _catchingUp.TryDequeue(out var oldest))
            {
                oldest.Done.SetResult();
                return;
            }

            if (message is ClusterEvent.IMemberEvent { Member: var changed }
                && changed.UniqueAddress != cluster.SelfUniqueAddress)
            {
                Update(changed, (message as ClusterEvent.MemberRemoved)?.PreviousStatus);
            }

            // Akka.Cluster removes a member that is exiting without being told to.
            _member.PeersAre(
                from peer in _members.Values
                where peer.Status != MemberStatus.Exiting
                select new ClusterPeer(
                    peer.Address, UidOf(peer.UniqueAddress), () => cluster.FailureDetector.IsAvailable(peer.Address)));
            if (_member.Death is null)
            {
                DownTheDead();
            }
            else if (!_isLeaving)
            {
                Leave();
            }
        }

        private static long UidOf(UniqueAddress member) => ClusterMembers.UidOf(member);

        private void Update(Member member, MemberStatus? removedFrom)
        {
            if (member.Status is not (MemberStatus.Down or MemberStatus.Removed))
            {
                _members[member.UniqueAddress] = member;
            }
            else if (_members.Remove(member.UniqueAddress) && (removedFrom ?? member.Status) == MemberStatus.Down)
            {
                _member.Downed(member.Address, UidOf(member.UniqueAddress));
            }
        }

        private void DownTheDead()
        {
            foreach (var dead in _members.Keys.Where(peer => _member.IsDead(peer.Address, UidOf(peer))).ToList())
            {
                _members.Remove(dead);

                // Akka.Cluster removes only members that are unreachable. This spares the wait for its failure
                // detector.
                RemoteSystems.PublishQuarantine(Context.System, dead.Address, UidOf(dead));
                cluster.Down(dead.Address);
            }
        }

        private void Leave()
        {
            _isLeaving = true;
            cluster.Down(cluster.SelfAddress);

            // A member that has not joined yet cannot be downed.
            if (cluster.Settings.RunCoordinatedShutdownWhenDown && cluster.SelfMember.Status == MemberStatus.Removed)
            {
                _ = CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
            }
        }
    }

    private sealed class CatchUp : Akka.Event.IDeadLetterSuppression, INoSerializationVerificationNeeded
    {
        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Look : Akka.Event.IDeadLetterSuppression
    {
        public static readonly Look Instance = new();
    }
}
