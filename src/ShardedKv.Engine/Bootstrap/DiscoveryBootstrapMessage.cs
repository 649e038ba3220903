using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// A message of discovery bootstrap (see <see cref="DiscoveryBootstrap"/>). Messages may be lost, delayed, duplicated
/// and reordered.
/// </summary>
[JsonDerivedType(typeof(Question), "question")]
[JsonDerivedType(typeof(Greeting), "greeting")]
[JsonDerivedType(typeof(Prepare), "prepare")]
[JsonDerivedType(typeof(Promise), "promise")]
[JsonDerivedType(typeof(Accept), "accept")]
[JsonDerivedType(typeof(Accepted), "accepted")]
[JsonDerivedType(typeof(Refused), "refused")]
internal abstract record DiscoveryBootstrapMessage
{
    private DiscoveryBootstrapMessage()
    {
    }

    /// <summary>
    /// Asks whether a cluster exists, without counting the sender as a founder. Clients and read-only nodes send it,
    /// and get a <see cref="Greeting"/> in reply.
    /// </summary>
    public sealed record Question : DiscoveryBootstrapMessage
    {
        /// <summary>The sender is a read-only node that knows of no cluster, so the founders need not wait for its
        /// greeting.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsReadOnly { get; init; }
    }

    /// <summary>Announces the sender, and the cluster that it knows of.</summary>
    /// <param name="Total">The number of nodes at the first start, according to the sender's settings.</param>
    /// <param name="Cluster">Nodes of the cluster that the sender knows of. Empty if it knows of none.</param>
    /// <param name="IsAnswer">True if this greeting is a reply, which is not answered again.</param>
    public sealed record Greeting(int Total, ImmutableArray<FirstNode> Cluster, bool IsAnswer)
        : DiscoveryBootstrapMessage
    {
        /// <summary>The cluster exists already, and the list has the sender and the nodes that it is connected to.
        /// Otherwise the list has the founders.</summary>
        public bool IsFormed { get; init; }

        /// <summary>The ID of the sender's cluster. Null if it has none yet.</summary>
        public Guid? Store { get; init; }

        /// <summary>The sender's time, in milliseconds since 1970. Null unless its cluster works.</summary>
        public long? TimeOfDay { get; init; }

        /// <summary>An encoded <see cref="Histories.HistoryReport"/>. Null if the sender has no cluster yet.</summary>
        public byte[]? History { get; init; }
    }

    /// <summary>Asks an acceptor to reject all lower ballots (Paxos phase 1a).</summary>
    public sealed record Prepare(Ballot Ballot) : DiscoveryBootstrapMessage;

    /// <summary>Grants a <see cref="Prepare"/> (Paxos phase 1b).</summary>
    /// <param name="Bound">The last proposal that the sender has accepted, or null if there is none.</param>
    public sealed record Promise(Ballot Ballot, Proposal? Bound) : DiscoveryBootstrapMessage;

    /// <summary>Asks an acceptor to accept a list of bootstrap nodes (Paxos phase 2a).</summary>
    public sealed record Accept(Proposal Proposal) : DiscoveryBootstrapMessage;

    /// <summary>Confirms that the sender has accepted the ballot's proposal (Paxos phase 2b).</summary>
    public sealed record Accepted(Ballot Ballot) : DiscoveryBootstrapMessage;

    /// <summary>Rejects a <see cref="Prepare"/> or an <see cref="Accept"/> whose ballot is too low.</summary>
    /// <param name="Promised">The highest ballot that the sender has promised.</param>
    public sealed record Refused(Ballot Promised) : DiscoveryBootstrapMessage;
}
