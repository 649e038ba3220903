using System.Collections.Immutable;
using Akka.Actor;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Placements;

/// <summary>The newest placement. One actor writes it, any thread reads it.</summary>
internal sealed class SharedPlacement
{
    private volatile KvPlacement _now = KvPlacement.Unknown;
    private volatile ImmutableDictionary<GroupId, KvLeader> _newest = ImmutableDictionary<GroupId, KvLeader>.Empty;
    private volatile Func<GroupId, Address[]> _replicas = _ => [];
    private volatile IReadOnlySet<NodeName> _stopping = ImmutableHashSet<NodeName>.Empty;

    /// <summary>The nodes that have said that they are about to stop. A client node knows none.</summary>
    public IReadOnlySet<NodeName> Stopping
    {
        get => _stopping;
        set => _stopping = value;
    }

    public KvPlacement Now
    {
        get => _now;
        set => _now = value;
    }

    /// <summary>Who was heard of last as a group's leader, stable or not: where to look when the stable one has gone.</summary>
    public ImmutableDictionary<GroupId, KvLeader> Newest
    {
        get => _newest;
        set => _newest = value;
    }

    /// <summary>Returns the addresses of the nodes that hold a group's replicas.</summary>
    public Func<GroupId, Address[]> Replicas
    {
        get => _replicas;
        set => _replicas = value;
    }

    /// <summary>The addresses of the nodes that store a key. It is empty while they are unknown.</summary>
    public Address[] ReplicasOf(Key key) => Now.Find(key) is { } place ? Replicas(place.Group) : [];
}
