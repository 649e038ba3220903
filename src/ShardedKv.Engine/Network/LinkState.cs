using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Network;

/// <summary>How a node reaches one of its peers.</summary>
/// <param name="Via">The first relay; null if the link is direct.</param>
/// <param name="RoundTrip">Of the way in use; null until it is measured, and for a peer of an earlier release.</param>
/// <param name="CanRelay">The link is direct and answers, and the peer understands relayed messages.</param>
internal sealed record LinkState(NodeName? Via, TimeSpan? RoundTrip, bool CanRelay)
{
    private static readonly TimeSpan Noise = TimeSpan.FromMilliseconds(2);

    /// <summary>The link is relayed, and there is no direct connection that could soon take over.</summary>
    public bool IsCut { get; init; }

    /// <summary>Whether the other nodes should hear of the change. Small changes of the round trip are no news.
    /// </summary>
    public bool DiffersFrom(LinkState told) => RoundTrip is { } now && told.RoundTrip is { } before
        ? this with { RoundTrip = before } != told || (now - before).Duration() > Noise + (before / 8)
        : this != told;
}
