namespace ShardedKv.Http.Routes;

/// <summary>Who may use a route once the cluster requires a login. Every route must declare one.</summary>
internal enum RouteRule
{
    /// <summary>Anyone. The route reveals nothing about the cluster's data.</summary>
    Public = 1,

    /// <summary>Anyone, because probes have no credentials. An application can set a policy for it.</summary>
    Health,

    /// <summary>Any user. Clients need these routes to find their way around the cluster.</summary>
    LoggedIn,

    /// <summary>Any user whose roles cover the footprint of the request.</summary>
    Keys,

    Monitor,

    Operate,

    /// <summary>The backup permission, and the right to read all keys.</summary>
    Export,

    /// <summary>The backup permission, and the right to write all keys.</summary>
    Restore,

    /// <summary>The backup permission, and the rights on what is restored.</summary>
    RestorePart,

    Administer,
}
