using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>What nodes tell each other before there is a cluster. May get lost, come late, twice and in any order. Closed.</summary>
[JsonDerivedType(typeof(Question), "question")]
[JsonDerivedType(typeof(Greeting), "greeting")]
[JsonDerivedType(typeof(Prepare), "prepare")]
[JsonDerivedType(typeof(Promise), "promise")]
[JsonDerivedType(typeof(Accept), "accept")]
[JsonDerivedType(typeof(Accepted), "accepted")]
[JsonDerivedType(typeof(Refused), "refused")]
internal abstract record GatheringMessage
{
    private GatheringMessage()
    {
    }

    /// <summary>A client, which has no part in the gathering, asks whether there is a cluster. Answered with a <see cref="Greeting"/>.</summary>
    public sealed record Question : GatheringMessage
    {
        /// <summary>The sender is a read-only node that knows of no cluster, so the founders need not wait for its
        /// greeting. Earlier releases take it for a client.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsReadOnly { get; init; }
    }

    /// <summary>The sender is there.</summary>
    /// <param name="Total">The nodes that there are at the first start, as the sender's settings have it.</param>
    /// <param name="Cluster">Nodes of the cluster that the sender knows; empty: it knows none.</param>
    /// <param name="IsAnswer">It wants none.</param>
    public sealed record Greeting(int Total, ImmutableArray<FirstNode> Cluster, bool IsAnswer) : GatheringMessage
    {
        /// <summary>The cluster exists already, and the list has the sender and the nodes that it is connected to.
        /// Otherwise the list has the founders. Earlier releases neither send nor read this.</summary>
        public bool IsFormed { get; init; }

        /// <summary>The ID of the sender's cluster. Null if it has none yet, or runs an earlier release.</summary>
        public Guid? Store { get; init; }

        /// <summary>The sender's time, in milliseconds since 1970. Null unless its cluster works.</summary>
        public long? TimeOfDay { get; init; }

        /// <summary>An encoded <see cref="Histories.HistoryReport"/>. Null if the sender has no cluster yet, or runs an
        /// earlier release.</summary>
        public byte[]? History { get; init; }
    }

    public sealed record Prepare(Ballot Ballot) : GatheringMessage;

    /// <param name="Bound">What the sender has accepted before. Null: nothing.</param>
    public sealed record Promise(Ballot Ballot, Proposal? Bound) : GatheringMessage;

    public sealed record Accept(Proposal Proposal) : GatheringMessage;

    public sealed record Accepted(Ballot Ballot) : GatheringMessage;

    /// <param name="Promised">What the sender has promised to somebody else.</param>
    public sealed record Refused(Ballot Promised) : GatheringMessage;
}
