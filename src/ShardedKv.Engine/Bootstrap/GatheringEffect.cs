using System.Collections.Immutable;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>What the shell carries out, in order. Closed.</summary>
internal abstract record GatheringEffect
{
    private GatheringEffect()
    {
    }

    /// <summary>Make it durable before anything that follows.</summary>
    public sealed record Keep(GatheringRecord Record) : GatheringEffect;

    public sealed record Send(string Address, GatheringMessage Message) : GatheringEffect;

    /// <summary>These are the first nodes, here and everywhere. Once.</summary>
    public sealed record Found(ImmutableArray<FirstNode> Nodes) : GatheringEffect;
}
