using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Routing;

/// <summary>Validates requests in the region, so that those which no shard would accept are never sent. Each
/// <c>Refusal</c> returns null for a request that passes.</summary>
internal static class RequestRules
{
    public static readonly ReadOnly WritesRefused = new(
        "this node is read-only and refuses writes, because sharded-kv.node.refuse-writes is on; "
        + "send the write to another node; nothing was done")
    {
        NodeRefusesWrites = true,
    };

    /// <summary>Whether a node that refuses writes refuses this request. It passes on batches and transactions that
    /// only read, and the writes that the store needs for itself.</summary>
    /// <param name="request">Need not be valid.</param>
    public static bool ChangesKeysOrLocks(KvRequest? request) => request is { IsWrite: true, IsInternalWrite: false }
        && (request.Type.Subject != Subject.Operations || request.Parts.Any(ChangesKeysOrLocks));

    /// <summary>Runs the checks that are possible as soon as the request arrives.</summary>
    /// <param name="limits">Null if the cluster's limits are not known yet. The replicas then enforce them.</param>
    public static Rejected? Refusal(KvRequest request, StoreLimits? limits) =>
        RequestPlans.Refusal(request)
        ?? LockRequestRules.Refusal(request)
        ?? ObjectRules.Refusal(request)
        ?? PersistenceRules.Refusal(request)
        ?? (limits is null ? null : Bounds(request, limits));

    /// <summary>Runs the checks that need the cluster's metadata.</summary>
    public static Rejected? Refusal(KvRequest request, RoutingView routes) =>
        Refusal(request, routes.Meta) is { } reason ? Rejections.Of(reason) : RequestPlans.Refusal(request, routes);

    /// <summary>Runs the checks that also apply to the router's internal requests.</summary>
    public static RejectReason? Refusal(KvRequest request, MetaState meta) =>
        CommandLevel.Of(request) > meta.FeatureLevel ? RejectReason.FeatureLevel
        : TokenOf(request)?.Cluster is { } cluster && cluster != meta.Cluster ? RejectReason.OtherCluster
        : request.Operands.ExpiresAfter is { } after && !ExpiryBounds.Hold(after) ? RejectReason.ExpiryBounds
        : null;

    private static SessionToken? TokenOf(KvRequest request) =>
        request.ReadAt is ReadTier.SessionTier { Token: var token } ? token : (request as Watch)?.From;

    private static Rejected? Bounds(KvRequest request, StoreLimits limits)
    {
        if (request.Type.Subject is Subject.Operations or Subject.ManyKeys)
        {
            return BoundsOfParts(request, limits);
        }

        if (Bounds(request.Key, limits) is { } refusal)
        {
            return refusal;
        }

        // The shard checks each entity's keys and values, so that one cannot fail the others.
        if (request.Type.Subject == Subject.Entities)
        {
            return request.Operands.Value.Length is > WriteEntities.BytesMax and var bytes
                ? new(
                    RejectReason.BatchBounds,
                    $"the request has {bytes} bytes, at most {WriteEntities.BytesMax} are allowed; nothing was done")
                : null;
        }

        var value = Math.Max(request.Operands.Value.Length, request.Operands.ComparedBytes);
        return value > limits.ValueBytesMax
            ? new(RejectReason.ValueBounds, $"the value has {value} bytes, at most {limits.ValueBytesMax} are allowed")
            : null;
    }

    private static Rejected? BoundsOfParts(KvRequest request, StoreLimits limits) =>
        request is Restore restore && restore.Packed.KeyBytesMax <= limits.KeyBytesMax
            ? null
            : request.Parts.Select(part => Bounds(part, limits))
                .Concat(request.OwnFootprint.Select(touch => Bounds(touch.Key, limits)))
                .FirstOrDefault(refused => refused is not null);

    private static Rejected? Bounds(Key key, StoreLimits limits) => key.Memory.Length > limits.KeyBytesMax
        ? new(
            RejectReason.KeyBounds, $"the key has {key.Memory.Length} bytes, at most {limits.KeyBytesMax} are allowed")
        : null;
}
