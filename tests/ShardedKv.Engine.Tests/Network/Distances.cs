using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Network;

namespace ShardedKv.Engine.Tests.Network;

internal static class Distances
{
    /// <summary>The map of n1, whose round trip to n2 takes so long.</summary>
    public static LinkMap Of(int milliseconds) => new LinkMap(new NodeName("n1"))
        .With(new NodeName("n2"), new LinkState(null, TimeSpan.FromMilliseconds(milliseconds), CanRelay: true));
}
