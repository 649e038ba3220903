using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Finds the groups whose replies a request waits for. The cluster must be known.</summary>
internal static class RequestGroups
{
    /// <returns>The groups, with repeats. There are none if the request's parts are invalid.</returns>
    public static IEnumerable<GroupId> Of(KvRequest request, RoutingView routes)
    {
        if (request.Type.Subject is Subject.Shard or Subject.Entities)
        {
            return [routes.ShardOf(request).Group];
        }

        if (request is Scan scan)
        {
            return Of(LookupRange.LookupOf(scan)?.Keys.Values ?? scan.Range, routes);
        }

        // A write's fencing token is usually checked without asking the lock's group.
        return RequestPlans.Refusal(request) is not null ? []
            : (request.IsWrite ? request.OwnFootprint : request.Footprint).SelectMany(touch => touch.Range is { } range
                ? Of(range, routes)
                : [routes.Configuration.Find(RoutingKey.Of(touch.Key.Span, routes.Meta.Limits.Hashing))!.Group]);
    }

    /// <returns>Null unless exactly one group answers the request.</returns>
    public static GroupId? Only(KvRequest request, RoutingView routes)
    {
        GroupId? only = null;
        foreach (var group in Of(request, routes))
        {
            if ((only ??= group) != group)
            {
                return null;
            }
        }

        return only;
    }

    private static IEnumerable<GroupId> Of(KeyRange range, RoutingView routes) =>
        RangeShards.Of(range, routes.Configuration, routes.Meta.Limits.Hashing).Select(shard => shard.Group);
}
