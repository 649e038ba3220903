namespace ShardedKv.Core.Configurations;

/// <summary>The name of a node, which is unique in its cluster. Names are compared ordinally.</summary>
public readonly record struct NodeName(string Value) : IComparable<NodeName>
{
    public int CompareTo(NodeName other) => string.CompareOrdinal(Value, other.Value);

    public override string ToString() => Value;

    public static bool operator <(NodeName left, NodeName right) => left.CompareTo(right) < 0;

    public static bool operator <=(NodeName left, NodeName right) => left.CompareTo(right) <= 0;

    public static bool operator >(NodeName left, NodeName right) => left.CompareTo(right) > 0;

    public static bool operator >=(NodeName left, NodeName right) => left.CompareTo(right) >= 0;
}

/// <summary>Made with a data directory: a node whose directory was lost comes back as another incarnation.</summary>
internal readonly record struct DirectoryId(Guid Value)
{
    public override string ToString() => Value.ToString("n");
}

/// <summary>Identifies a cluster. It is generated when the cluster is created.</summary>
public readonly record struct ClusterId(Guid Value)
{
    public override string ToString() => Value.ToString("n");
}

/// <param name="Address">host:port of the actor system's remoting.</param>
/// <param name="HttpAddress">As announced to clients; empty when the node serves no HTTP.</param>
internal sealed record NodeRecord(NodeName Name, DirectoryId Incarnation, string Address, string HttpAddress)
{
    /// <summary>What fails together, as the node's settings name it: a rack, a site. Replicas of a group are spread over zones. Empty: none is named.</summary>
    public string Zone { get; init; } = "";

    /// <summary>Where the links of other nodes come in, <c>host:port</c>. Empty: nobody knows, and the node is asked for it through Akka.Remote.</summary>
    public string LinkAddress { get; init; } = "";

    /// <summary>The node keeps a copy of every group, and never votes or leads.</summary>
    internal bool IsReadOnly { get; init; }

    /// <summary>The host and its disk do not come back after a stop. This is recorded for read-only nodes only, which
    /// have no successor that would show that they are gone.</summary>
    internal bool IsTemporary { get; init; }
}
