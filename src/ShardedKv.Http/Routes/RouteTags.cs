namespace ShardedKv.Http.Routes;

/// <summary>The sections under which OpenAPI lists the routes.</summary>
internal static class RouteTags
{
    public static readonly RouteTag Keys = new("keys", "Read, write and list keys.");
    public static readonly RouteTag SeveralKeys = new(
        "several keys", "Many keys in one request, with or without a transaction.");
    public static readonly RouteTag Changes = new("changes", "Watch keys for changes.");
    public static readonly RouteTag Locks = new("locks", "Locks with fencing tokens.");
    public static readonly RouteTag Persistence = new(
        "persistence", "Look at journals, projections, reminders and collections.");
    public static readonly RouteTag Repairs = new("repairs", "Change, export and restore them.");
    public static readonly RouteTag Node = new("node", "Health checks, metrics and this document.");
    public static readonly RouteTag Cluster = new("cluster", "Nodes, groups and shards.");
    public static readonly RouteTag Auth = new("auth", "Logins, users, roles and API tokens.");
    public static readonly RouteTag Console = new("console", "The web console.");
}
