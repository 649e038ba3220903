using Akka.Actor;
using ShardedKv.Actors.Placements;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Cluster.Allocation;

/// <summary>Where a shard of entities that has no home goes. Closed.</summary>
internal abstract record Home
{
    private Home()
    {
    }

    /// <summary>To the member that leads its data.</summary>
    public sealed record At(Address Address) : Home;

    /// <summary>Its data is led where no entities can be: wherever there is room.</summary>
    public sealed record Anywhere : Home
    {
        public static readonly Anywhere Instance = new();
    }

    /// <summary>Asked again in a moment there is an answer, and its messages wait for so long. Entities that begin in the wrong place would have to move right after.</summary>
    public sealed record NotYet : Home
    {
        public static readonly NotYet Instance = new();
    }
}

/// <summary>Decides the first home of a shard, and the next one when it has lost its own.</summary>
internal sealed class FirstHomes
{
    /// <summary>To elect a leader, to join the cluster and to register a region take a second or two each.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    // Leaders that cannot have their entities yet, and groups without one. Each is waited for once: a member that never starts a region holds up nothing after that.
    private readonly Dictionary<object, TimeSpan> _awaited = [];

    /// <param name="newest">The leader that a group had last, also one that has only begun. A node that stops hands its leaderships over first and its entities right after, before the
    /// placement calls anybody's leadership stable.</param>
    /// <param name="nodes">By their addresses, as in <paramref name="placement"/>.</param>
    /// <param name="now">Since any moment in the past.</param>
    /// <param name="isStopping">A node that still leads while it stops has nobody to hand over to until its replicas
    /// are copied, which takes too long to wait for.</param>
    public Home Of(
        ShardId shard,
        KvPlacement placement,
        Func<GroupId, KvLeader?> newest,
        IReadOnlyDictionary<Address, EntityNode> nodes,
        TimeSpan now,
        Func<NodeName, bool>? isStopping = null)
    {
        Look(nodes);
        if (placement.Find(shard) is not { } place)
        {
            return Home.Anywhere.Instance;
        }

        if (place.Leader is not { } leader)
        {
            return Await(place.Group, now);
        }

        _awaited.Remove(place.Group);
        return nodes.GetValueOrDefault(leader.Address) switch
        {
            { Hosts: true } => new Home.At(leader.Address),
            _ when newest(place.Group) is { } next && nodes.GetValueOrDefault(next.Address) is { Hosts: true } => new Home.At(next.Address),
            _ when isStopping?.Invoke((newest(place.Group) ?? leader).Node) == true => Home.Anywhere.Instance,
            { MayHost: false } => Home.Anywhere.Instance,
            null when !Beside.IsData(placement, nodes) => Home.Anywhere.Instance,

            // It starts, or it goes and another will lead.
            _ => Await(leader.Address, now),
        };
    }

    /// <summary>Now and then: who can have entities is waited for again when it is gone.</summary>
    public void Look(IReadOnlyDictionary<Address, EntityNode> nodes)
    {
        foreach (var node in nodes.Values.Where(node => node.Hosts))
        {
            _awaited.Remove(node.Address);
        }
    }

    private Home Await(object who, TimeSpan now)
    {
        _awaited.TryAdd(who, now);
        return now - _awaited[who] < WaitMax ? Home.NotYet.Instance : Home.Anywhere.Instance;
    }
}
