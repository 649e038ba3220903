using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Drivers;

namespace ShardedKv.Simulation.Network;

/// <summary>A packet for a node itself or for a client node, where the meta group is real. Closed.</summary>
internal abstract record NodePacket(NodeName From) : Packet(Group: null)
{
    /// <summary>Keeps a link up.</summary>
    public sealed record Hello(NodeHello Identity, bool IsClient) : NodePacket(Identity.Node.Name)
    {
        public bool IsStopping { get; init; }

        public LastPointStep LastPoint { get; init; }

        /// <summary>Simulated packets overtake each other, which those of a real connection do not.</summary>
        public TimeSpan SentAt { get; init; }

        public HistoryReport? History { get; init; }

        /// <returns>Null unless the sender is a node of a cluster.</returns>
        public ClusterCall? AsCall(NodeName callee) => Identity.Cluster is { } cluster
            ? new(From, cluster, callee)
            {
                Incarnation = Identity.Node.Incarnation,
                History = History,
                CalleeAddress = History?.Member?.Address ?? "",
            }
            : null;
    }

    /// <summary>The sender closes its connection in order.</summary>
    public sealed record Goodbye(NodeName From, TimeSpan SentAt) : NodePacket(From);

    public sealed record Bootstrap(NodeName From, ReadOnlyMemory<byte> Record) : NodePacket(From);

    public sealed record Meta(NodeName From, ClusterMessageKind Kind, ReadOnlyMemory<byte> Body) : NodePacket(From);

    public sealed record AskReport(NodeName From) : NodePacket(From);

    public sealed record Report(NodeFacts Facts) : NodePacket(Facts.Node);

    public sealed record HandOver(NodeName From, LeaderMove Move) : NodePacket(From);
}
