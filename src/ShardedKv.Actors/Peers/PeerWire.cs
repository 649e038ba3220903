using System.Collections.Immutable;
using Akka.Event;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Life;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Peers;

/// <summary>A message between two links that goes through Akka.Remote; the serializer knows exactly these. Hellos go over connections, too.</summary>
/// <remarks>Undelivered ones are no news: a link says hello until its peer is there, and what is lost is asked for again.</remarks>
internal abstract record PeerWire : IDeadLetterSuppression
{
    private PeerWire()
    {
    }

    /// <summary>Who speaks, see peer.proto.</summary>
    internal sealed record Hello(PeerIdentity Identity, ulong Link, ulong KnownLink) : PeerWire
    {
        /// <summary>To a second process under a node's name: the first, which the sender hears as that node. Null in every other hello.</summary>
        public NameClaim? First { get; init; }

        /// <summary>How the sender's disk is. No part of who it is.</summary>
        public DiskReport Disk { get; init; } = DiskReport.Fine;

        /// <summary>Groups that the sender leads.</summary>
        public ImmutableArray<GroupLeader> Leads { get; init; } = [];

        /// <summary>As in <see cref="RemotingQuarantine"/>.</summary>
        public long? QuarantinedUid { get; init; }

        /// <summary>As in <see cref="ClusterCall"/>.</summary>
        public NodeName? Callee { get; init; }

        /// <summary>As in <see cref="ClusterCall"/>.</summary>
        public string CalleeAddress { get; init; } = "";

        /// <summary>As in <see cref="ClusterCall"/>.</summary>
        public long? ObjectedAt { get; init; }

        /// <summary>The sender answers probes and understands relayed messages.</summary>
        public bool Relays { get; init; }

        /// <summary>As in <see cref="ClusterCall"/>.</summary>
        public HistoryReport? History { get; init; }

        public Contact ContactWith(HistoryView own) =>
            own.ContactWith(Identity.Node, Identity.Incarnation, Identity.Cluster, History);

        /// <returns>Null unless the sender is a node of a cluster.</returns>
        public ClusterCall? AsCall() => Identity is { Cluster: { } cluster, IsClient: false }
            ? new ClusterCall(Identity.Node, cluster, Callee)
            {
                Incarnation = Identity.Incarnation,
                History = History,
                YieldedTo = Identity.YieldedTo,
                CalleeAddress = CalleeAddress,
                Leads = !Leads.IsEmpty,
                ObjectedAt = ObjectedAt,
            }
            : null;
    }

    /// <summary>
    /// One of <paramref name="Count"/> pieces of batch <paramref name="Number"/>. Batches of a link are numbered from 1 without a gap;
    /// <paramref name="Link"/> is the sender's link.
    /// </summary>
    internal sealed record Fragment(ulong Link, ulong Number, int Index, int Count, ReadOnlyMemory<byte> Bytes) : PeerWire;

    /// <summary>All batches of link <paramref name="Link"/> up to <paramref name="Number"/> have been taken: credit for more.</summary>
    internal sealed record Credit(ulong Link, ulong Number) : PeerWire;
}
