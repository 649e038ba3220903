using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Routing;

/// <summary>What a router knows of the cluster: its limits, its feature level and which group has which keys.</summary>
internal sealed class RoutingView
{
    private MetaState? _meta;

    /// <summary>No request can be sent until this is true.</summary>
    public bool IsKnown => Configuration.Number.Value != 0;

    public MetaState Meta => _meta ?? throw new InvalidOperationException("The cluster is not known yet.");

    /// <summary>Null while the cluster is not known.</summary>
    public StoreLimits? Limits => _meta?.Limits;

    public Configuration Configuration { get; private set; } = Configuration.Empty;

    /// <returns>True if the state has a newer configuration.</returns>
    public bool Update(MetaState meta)
    {
        if (_meta is not null && meta.Version <= _meta.Version)
        {
            return false;
        }

        // The lost nodes may have published configurations that a recovery has undone.
        var isRecovered = meta.Recovery?.Number != _meta?.Recovery?.Number;
        _meta = meta;
        if (meta.Configurations is not [.., var newest] || (newest.Number <= Configuration.Number && !isRecovered))
        {
            return false;
        }

        Configuration = newest;
        return true;
    }

    /// <summary>A view that later updates do not change, for other threads.</summary>
    public RoutingView Copy() => (RoutingView)MemberwiseClone();

    /// <summary>The shard that a request goes to. The cluster must be known.</summary>
    public ShardAssignment ShardOf(KvRequest request) => Configuration.Find(request.PlaceBy(Meta.Limits.Hashing))!;

    /// <summary>Replicas leave the cluster out of their marks; clients get it.</summary>
    public KvReply WithCluster(KvReply reply) => reply.Mark is { } mark && _meta is not null && mark.Cluster != _meta.Cluster
        ? reply with { Mark = mark with { Cluster = _meta.Cluster } }
        : reply;
}
