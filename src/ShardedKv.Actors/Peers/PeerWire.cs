using System.Collections.Immutable;
using Akka.Event;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// A message between the two ends of a link that goes through Akka.Remote. The serializer supports exactly the nested
/// types. Hellos are also sent over connections.
/// </summary>
/// <remarks>
/// Dead letters are suppressed because they are normal: a link sends hellos until its peer is up, and lost messages are
/// retried.
/// </remarks>
internal abstract record PeerWire : IDeadLetterSuppression
{
    private PeerWire()
    {
    }

    /// <summary>The handshake and keep-alive message of a link, which identifies its sender. See peer.proto.</summary>
    /// <param name="Link">The sender's link ID, which changes each time that its end of the link starts.</param>
    /// <param name="KnownLink">The receiver's link ID as the sender knows it, or 0 if it knows none.</param>
    internal sealed record Hello(PeerIdentity Identity, ulong Link, ulong KnownLink) : PeerWire
    {
        /// <summary>
        /// Set only in a hello to a second process that uses a node's name. It identifies the first process, which the
        /// sender has accepted as that node.
        /// </summary>
        public NameClaim? First { get; init; }

        /// <summary>The state of the sender's disk, which is not part of its identity.</summary>
        public DiskReport Disk { get; init; } = DiskReport.Fine;

        /// <summary>Groups that the sender leads.</summary>
        public ImmutableArray<GroupLeader> Leads { get; init; } = [];

        /// <summary>
        /// The UID of the receiver's actor system if the sender has quarantined it (<see cref="RemotingQuarantine"/>).
        /// </summary>
        public long? QuarantinedUid { get; init; }

        /// <summary>The node that the sender expects at the other end; see <see cref="ClusterCall"/>.</summary>
        public NodeName? Callee { get; init; }

        /// <summary>
        /// The address at which the sender's cluster knows that node, or empty; see <see cref="ClusterCall"/>.
        /// </summary>
        public string CalleeAddress { get; init; } = "";

        /// <summary>
        /// If this hello objects to a younger cluster's call, the time in milliseconds since 1970; see
        /// <see cref="ClusterCall"/>.
        /// </summary>
        public long? ObjectedAt { get; init; }

        /// <summary>The sender answers probes and understands relayed messages.</summary>
        public bool Relays { get; init; }

        /// <summary>The sender's report on its cluster's history; see <see cref="ClusterCall"/>.</summary>
        public HistoryReport? History { get; init; }

        public Contact ContactWith(HistoryView own) =>
            own.ContactWith(Identity.Node, Identity.Incarnation, Identity.Cluster, History);

        /// <returns>Null unless the sender is a node of a cluster.</returns>
        public ClusterCall? AsCall() => Identity is { Cluster: { } cluster, IsClient: false }
            ? new ClusterCall(Identity.Node, cluster, Callee)
            {
                Incarnation = Identity.Incarnation,
                History = History,
                CalleeAddress = CalleeAddress,
                Leads = !Leads.IsEmpty,
                ObjectedAt = ObjectedAt,
            }
            : null;
    }

    /// <summary>
    /// One of the <paramref name="Count"/> pieces of batch <paramref name="Number"/>. A link numbers its batches from 1
    /// without gaps. <paramref name="Link"/> is the sender's link ID.
    /// </summary>
    internal sealed record Fragment(ulong Link, ulong Number, int Index, int Count, ReadOnlyMemory<byte> Bytes)
        : PeerWire;

    /// <summary>
    /// Acknowledges all batches of the link <paramref name="Link"/> up to <paramref name="Number"/>, so that their
    /// sender may send more.
    /// </summary>
    internal sealed record Credit(ulong Link, ulong Number) : PeerWire;
}
