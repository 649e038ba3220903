namespace ShardedKv.Engine.Network;

/// <summary>Says what a link has to do after <see cref="RouteSelector.Evaluate"/>.</summary>
/// <param name="Probes">The routes on which to send a probe, stamped with the current time.</param>
internal sealed record RouteDecision(IReadOnlyList<Route> Probes)
{
    /// <summary>The route to switch to, or null to keep the current one. The link calls
    /// <see cref="RouteSelector.Use"/>, and tells the peer if the route is relayed.</summary>
    public Route? SwitchTo { get; init; }

    /// <summary>Whether to close the direct connection and dial again, because it is dead while a relay carries the
    /// traffic.</summary>
    public bool ClosesDirect { get; init; }

    /// <summary>Whether a search has run. If so, call <see cref="RouteSelector.Evaluate"/> again after
    /// <see cref="RouteSelector.SearchPause"/>, when new reports may show a route.</summary>
    public bool HasSearched { get; init; }

    /// <summary>Whether the peer has yet to be told of changed routes. If so, call <see cref="RouteSelector.Evaluate"/>
    /// again after <see cref="RouteSelector.RouteUpdatePause"/>.</summary>
    public bool HasPendingRouteUpdate { get; init; }

    /// <summary>Whether the relays have lost the peer too, so that the link need not wait for its own
    /// timeout.</summary>
    public bool IsPeerLost { get; init; }
}
