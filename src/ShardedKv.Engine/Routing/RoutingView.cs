using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Holds what a router knows of the cluster: its limits, its feature level and the shard map.</summary>
internal sealed class RoutingView
{
    private MetaState? _meta;

    /// <summary>No request can be sent until this is true.</summary>
    public bool IsKnown => Configuration.Number.Value != 0;

    /// <summary>Whether the cluster is known, and is not waiting for a restore.</summary>
    public bool IsOpen => IsKnown && !Meta.Origin.IsRestoring;

    public MetaState Meta => _meta ?? throw new InvalidOperationException("The cluster is not known yet.");

    /// <summary>Null while the cluster is not known.</summary>
    public StoreLimits? Limits => _meta?.Limits;

    public Configuration Configuration { get; private set; } = Configuration.Empty;

    /// <summary>Whether a request may be sent now. A revocation is allowed during a restore, because it writes no key
    /// and the restore's own requests would wait for it.</summary>
    public bool Admits(KvRequest request) =>
        IsOpen || (IsKnown && request is Restore { PassesHold: true } or ReleaseLock { RevokesWriter: true });

    /// <summary>Applies a state of the meta group, unless it is no newer than the present one.</summary>
    /// <returns>True if the state has a newer configuration, or ends the wait for a restore.</returns>
    public bool Update(MetaState meta)
    {
        if (_meta is not null && meta.Version <= _meta.Version)
        {
            return false;
        }

        // The lost nodes may have published configurations that a recovery has undone.
        var isRecovered = meta.Recovery?.Number != _meta?.Recovery?.Number;
        var isRestored = _meta is { Origin.IsRestoring: true } && !meta.Origin.IsRestoring;
        _meta = meta;
        if (meta.Configurations is not [.., var newest] || (newest.Number <= Configuration.Number && !isRecovered))
        {
            return isRestored;
        }

        Configuration = newest;
        return true;
    }

    /// <summary>Whether a recovery has made this read-only node a voter.</summary>
    public bool IsPromoted(NodeName? node) => node is { } name && _meta is { Recovery: { } recovery }
        && _meta.Nodes.TryGetValue(name, out var record) && recovery.HasPromoted(record);

    /// <summary>Returns a copy that later updates do not change, for use on other threads.</summary>
    public RoutingView Copy() => (RoutingView)MemberwiseClone();

    /// <summary>The shard that a request goes to. The cluster must be known.</summary>
    public ShardAssignment ShardOf(KvRequest request) => Configuration.Find(request.PlaceBy(Meta.Limits.Hashing))!;

    /// <summary>The data groups that do not have a request's shard now, beginning with those that had it last.
    /// </summary>
    public IEnumerable<GroupId> OtherGroupsFor(KvRequest request)
    {
        var place = request.PlaceBy(Meta.Limits.Hashing);
        return Meta.Configurations.Reverse().Select(earlier => earlier.Find(place)?.Group).OfType<GroupId>()
            .Concat(Meta.Placements.Keys)
            .Where(Meta.Placements.ContainsKey)
            .Except([MetaState.MetaGroup, ShardOf(request).Group]);
    }

    /// <summary>Names a group and its nodes for an error message, such as "g2 (on n1, n2, n3)".</summary>
    public string Describe(GroupId group) => _meta?.Placements.GetValueOrDefault(group) is { } placement
        ? $"{group} (on {string.Join(", ", placement.Replicas.Select(replica => replica.Node).Distinct().Order())})"
        : $"{group}";

    /// <summary>Adds the cluster's ID to a reply's mark. Replicas leave it out, but clients need it.</summary>
    public KvReply WithCluster(KvReply reply) => reply.Mark is { } mark && _meta is not null
        && mark.Cluster != _meta.Cluster
        ? reply with { Mark = mark with { Cluster = _meta.Cluster } }
        : reply;
}
