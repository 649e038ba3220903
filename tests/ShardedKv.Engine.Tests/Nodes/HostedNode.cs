using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Nodes;

/// <summary>The node n1 with its disk. It does what is decided, and says so; actors are called by group, replica and life.</summary>
internal sealed class HostedNode : IReplicaRecords
{
    public static readonly NodeName Name = new("n1");
    public static readonly DirectoryId Incarnation = new(new Guid(1, 0, 0, new byte[8]));

    private readonly SortedDictionary<GroupId, HostedReplica> records = [];
    private readonly Dictionary<GroupId, ReplicaId> tombstones = [];

    public HostedNode(bool isUnsynced = false) => Replicas = new NodeReplicas<string>(Name, Incarnation, this, isUnsynced, hasServer: false);

    public NodeReplicas<string> Replicas { get; }

    /// <summary>It refuses every write.</summary>
    public bool DiskIsFull { get; set; }

    public HashSet<HostedReplica> Leaving { get; } = [];

    public Dictionary<HostedReplica, string> Withdrawn { get; } = [];

    IReadOnlyList<HostedReplica> IReplicaRecords.Replicas => [.. records.Values];

    public ReplicaId Tombstone(GroupId group) => tombstones.GetValueOrDefault(group);

    public bool IsLeaving(HostedReplica hosted) => Leaving.Contains(hosted);

    public string? WithdrawnFor(HostedReplica hosted) => Withdrawn.GetValueOrDefault(hosted);

    /// <summary>A state of g0 with these placements; the groups below <paramref name="nextGroup"/> that have none are dissolved.</summary>
    public static MetaState State(long nextReplica, int nextGroup, params Placement[] placements) => new(
        default, new StoreLimits(), 1, 9, ImmutableSortedDictionary<NodeName, NodeRecord>.Empty, [],
        placements.ToImmutableSortedDictionary(placement => placement.Group, placement => placement), 1, "", nextGroup, nextReplica);

    /// <summary>The first replica is on this node, the others on nodes of their numbers.</summary>
    public static Placement Placed(int group, params long[] replicas) => new(
        new GroupId(group),
        1,
        [.. replicas.Select((replica, at) => new ReplicaPlacement(new ReplicaId(replica), at == 0 ? Name : new NodeName($"n{replica}"), at == 0 ? Incarnation : default))]);

    /// <summary>What the replica that has the number of the first voter says, and whom it follows.</summary>
    public static ReplicaReport Report(int group, long? leader, params long[] voters) => new(
        new GroupId(group),
        new ReplicaStatus(
            new ReplicaId(voters[0]), leader == voters[0] ? ReplicaRole.Leader : ReplicaRole.Follower, new Term(1), leader is { } known ? new ReplicaId(known) : null,
            default, default, default, default, default, Membership.Of(voters.Select(voter => new ReplicaId(voter))), []),
        null,
        [],
        ImmutableSortedDictionary<ShardId, Engine.Store.RangeSize>.Empty);

    /// <summary>It was there before the node's start.</summary>
    public HostedReplica Kept(int group, long replica)
    {
        var hosted = new HostedReplica(new GroupId(group), new ReplicaId(replica), Membership.Of(new ReplicaId(replica)));
        records.Add(hosted.Group, hosted);
        return hosted;
    }

    /// <summary>The actor of the group's replica ends.</summary>
    public List<string> End(int group, StopCause end)
    {
        var replica = Replicas.Replicas.Find(new GroupId(group))!;
        Replicas.Stopped(new ReplicaStopped(replica.Group, replica.Replica, end, "so"));
        return End(group);
    }

    public List<string> End(int group)
    {
        Assert.Equal(new GroupId(group), Replicas.Ended(Replicas.Replicas.Find(new GroupId(group))!.Actor!));
        return Done();
    }

    /// <summary>Carries out what was decided.</summary>
    /// <returns>What was done, in order.</returns>
    public List<string> Done()
    {
        var done = new List<string>();
        while (Replicas.TryNextEffect(out var effect))
        {
            if (effect is not HostingEffect.TellHosted)
            {
                done.Add(Do(effect));
            }
        }

        return done;
    }

    private string Do(HostingEffect effect)
    {
        switch (effect)
        {
            case HostingEffect.Record record when DiskIsFull:
                return record.MayWait ? $"cannot record {record.Hosted.Replica}" : "cannot go on";
            case HostingEffect.Record record:
                records[record.Known.Group] = record.Known;
                Replicas.Recorded(record);
                return $"record {record.Hosted.Replica}";
            case HostingEffect.Begin begin:
                var replica = Replicas.Replicas.Find(begin.Group)!;
                Replicas.Started(begin.Group, $"{begin.Group}-{replica.Replica}-{replica.StartCount}");
                return $"begin "
                    + $"{replica.Actor}{(begin.CampaignsFirst ? " and campaign" : "")}{(replica.WithdrawalReason is null ? "" : " by fetching a store")}";
            case HostingEffect.BeginLater later:
                return $"begin {later.Replica} in {later.Pause.TotalSeconds} s";
            case HostingEffect.StayDown down:
                return $"{down.Replica} stays down";
            case HostingEffect.MarkUnsynced:
                return "mark the journal";
            case HostingEffect.WithdrawStore withdraw:
                if (!DiskIsFull)
                {
                    Withdrawn[withdraw.Hosted] = withdraw.Reason;
                }

                Replicas.StoreWithdrawn(withdraw.Hosted, isMarked: !DiskIsFull);
                return $"withdraw the store of {withdraw.Hosted.Replica}";
            case HostingEffect.Stop<string> stop:
                return $"stop {stop.Actor}";
            case HostingEffect.RemoveJournal remove:
                Leaving.Add(remove.Hosted);
                return $"delete the journal of {remove.Hosted.Replica}";
            case HostingEffect.Remove remove when DiskIsFull:
                return $"cannot remove {remove.Replica}";
            case HostingEffect.Remove remove:
                records.Remove(remove.Group);
                tombstones[remove.Group] = remove.Replica;
                Replicas.Removed();
                return $"remove {remove.Replica}";
            default:
                throw new InvalidOperationException($"no case for {effect.GetType().Name}");
        }
    }
}
