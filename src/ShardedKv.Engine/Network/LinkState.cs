using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Network;

/// <summary>Describes how a node reaches one of its peers.</summary>
/// <param name="Via">The first relay, or null if the link is direct.</param>
/// <param name="RoundTrip">The round trip on the route in use. Null until it is measured, and for a peer of an earlier
/// release.</param>
/// <param name="CanRelay">Whether the link is direct and responsive, and the peer understands relayed messages.</param>
internal sealed record LinkState(NodeName? Via, TimeSpan? RoundTrip, bool CanRelay)
{
    private static readonly TimeSpan Noise = TimeSpan.FromMilliseconds(2);

    /// <summary>Whether the link is relayed, and has no direct connection that could soon take over.</summary>
    public bool IsCut { get; init; }

    /// <summary>Whether this state differs enough from the last reported one to tell the other nodes. Small changes of
    /// the round trip are ignored.</summary>
    public bool DiffersFrom(LinkState told) => RoundTrip is { } now && told.RoundTrip is { } before
        ? this with { RoundTrip = before } != told || (now - before).Duration() > Noise + (before / 8)
        : this != told;
}
