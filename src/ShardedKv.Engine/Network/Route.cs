using System.Collections.Immutable;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Network;

/// <summary>Lists the nodes that relay messages to a peer, nearest first. A direct route has none.</summary>
internal sealed record Route(ImmutableArray<NodeName> Relays)
{
    /// <summary>A peer that needs more relays than this counts as unreachable.</summary>
    public const int RelaysMax = 4;

    public static readonly Route Direct = new(ImmutableArray<NodeName>.Empty);

    public bool IsDirect => Relays.IsEmpty;

    public bool Equals(Route? other) => other is not null && Relays.SequenceEqual(other.Relays);

    public override int GetHashCode() => Relays.Aggregate(0, HashCode.Combine);

    public override string ToString() => IsDirect ? "direct" : string.Join(", then ", Relays);
}
