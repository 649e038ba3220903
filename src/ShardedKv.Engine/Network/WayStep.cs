namespace ShardedKv.Engine.Network;

/// <summary>What a link has to do after <see cref="WayChoice.Look"/>.</summary>
/// <param name="Probes">Send a probe with the present time as its stamp on each of these.</param>
internal sealed record WayStep(IReadOnlyList<Route> Probes)
{
    /// <summary>Call <see cref="WayChoice.Use"/>, and tell the peer if the route is relayed. Null: no change.</summary>
    public Route? SwitchTo { get; init; }

    /// <summary>The direct connection is dead while a relay carries the traffic: close it and dial again.</summary>
    public bool ClosesDirect { get; init; }

    /// <summary>Look again after <see cref="WayChoice.SearchPause"/>, when new reports may show a route.</summary>
    public bool HasSearched { get; init; }

    /// <summary>Look again after <see cref="WayChoice.NewsPause"/>, when the peer may be told of changed routes.
    /// </summary>
    public bool HoldsNews { get; init; }

    /// <summary>The relays have lost the peer too, so there is no need to wait for its silence.</summary>
    public bool IsPeerLost { get; init; }
}
