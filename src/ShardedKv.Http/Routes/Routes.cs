using System.Collections.Immutable;

namespace ShardedKv.Http.Routes;

/// <summary>The route table. Nodes dispatch by it, clients build their URLs from it, and OpenAPI lists it.</summary>
internal static class Routes
{
    public static readonly ImmutableArray<HttpRoute> All =
    [
        .. KeyRoutes.All, .. JsonRoutes.All, .. InspectionRoutes.All, .. JournalRoutes.All, .. RepairRoutes.All,
        .. ClusterRoutes.All, .. AuthRoutes.All, .. NodeRoutes.All,
    ];

    /// <summary>The first route with this path. Only the paths of keys have several, one for each method.</summary>
    /// <param name="argument">What the path has in place of the route's parameter.</param>
    /// <returns>Null if there is none.</returns>
    public static HttpRoute? Find(ReadOnlySpan<char> path, out ReadOnlySpan<char> argument)
    {
        foreach (var route in All)
        {
            if (route.Matches(path, out argument))
            {
                return route;
            }
        }

        argument = default;
        return null;
    }
}
