using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Placements;

/// <summary>Makes the placement of what is heard of g0 and of leaders, and tells the actor system of each new one. For one actor.</summary>
internal sealed class PlacementFeed(ExtendedActorSystem system, SharedPlacement shared, IActorRef region, NodeClock clock)
{
    private static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(1);

    private readonly StableLeaders _leaders = new(StableAfter);
    private MetaState? _meta;

    public void Take(MetaState meta)
    {
        _meta = meta;
        shared.Replicas = group => ReplicasOf(meta, group);
        _leaders.ForgetDissolved(meta);
        Tell();
    }

    /// <summary>Each time that somebody says so, also when it is known.</summary>
    public void Hear(IEnumerable<GroupLeader> leaders)
    {
        var before = _leaders.Known;
        foreach (var leader in leaders)
        {
            if (_leaders.Observe(leader, clock.Now))
            {
                region.Tell(new LeaderIs(leader.Group, leader.Node));
                if (_meta?.Nodes.GetValueOrDefault(leader.Node) is { } node && Find(node) is { } newest)
                {
                    shared.Newest = shared.Newest.SetItem(leader.Group, newest);
                }
            }
        }

        if (!ReferenceEquals(before, _leaders.Known))
        {
            Tell();
        }
    }

    private void Tell()
    {
        if (_meta is not { } meta)
        {
            return;
        }

        var leaders = _leaders.Known
            .Where(leader => meta.Nodes.ContainsKey(leader.Value))
            .Select(leader => (leader.Key, Leader: Find(meta.Nodes[leader.Value])))
            .Where(leader => leader.Leader is not null)
            .ToImmutableSortedDictionary(leader => leader.Key, leader => leader.Leader!);
        var next = new KvPlacement(meta.LastConfiguration(), leaders) { Hashing = meta.Limits.Hashing };
        if (next.Number != shared.Now.Number || !next.Shards.SequenceEqual(shared.Now.Shards))
        {
            shared.Now = next;
            system.EventStream.Publish(new KvPlacementChanged(next));
        }
    }

    /// <summary>Any thread may call it.</summary>
    private Address[] ReplicasOf(MetaState meta, GroupId group) => meta.Placements.TryGetValue(group, out var placement)
        ? [.. placement.Staying
            .Select(replica => meta.Nodes.GetValueOrDefault(replica.Node) is { } node ? Find(node)?.Address : null)
            .OfType<Address>()]
        : [];

    private KvLeader? Find(NodeRecord node) => NodeAddresses.Of(system, node.Address) is { } address ? new KvLeader(node.Name, address) : null;
}
