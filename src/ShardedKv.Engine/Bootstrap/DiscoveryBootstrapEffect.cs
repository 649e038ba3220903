using System.Collections.Immutable;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// An action that <see cref="DiscoveryBootstrap"/> asks its caller to perform. The caller performs the actions in
/// order.</summary>
internal abstract record DiscoveryBootstrapEffect
{
    private DiscoveryBootstrapEffect()
    {
    }

    /// <summary>Asks the caller to write the record durably before it performs any later effect.</summary>
    public sealed record Keep(DiscoveryBootstrapRecord Record) : DiscoveryBootstrapEffect;

    /// <summary>Asks the caller to send a message, which may be lost.</summary>
    public sealed record Send(string Address, DiscoveryBootstrapMessage Message) : DiscoveryBootstrapEffect;

    /// <summary>Gives the bootstrap nodes with which to start this node. It is emitted once.</summary>
    public sealed record Found(ImmutableArray<FirstNode> Nodes) : DiscoveryBootstrapEffect;
}
