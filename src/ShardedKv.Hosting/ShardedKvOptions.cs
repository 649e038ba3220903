namespace ShardedKv.Hosting;

/// <summary>
/// Options for the node that this application runs. An option that is null takes its value from the <c>sharded-kv</c>
/// section of the application's HOCON, or else from the defaults.
/// </summary>
public sealed class ShardedKvOptions
{
    /// <summary>
    /// The node's name: 1 to 64 letters, digits, <c>-</c> or <c>_</c>, unique in the cluster. By default a node keeps
    /// the name that its data directory records. A new node takes the name that <see cref="KvBootstrap.Nodes"/> gives
    /// its address, or else one made from the machine's name and the port.
    /// </summary>
    public string? NodeName { get; set; }

    /// <summary>
    /// The directory for the node's identity, log and data. Only one process can use it at a time. A relative path
    /// begins at the host's content root. The default is a folder for this application and <see cref="NodeName"/> in
    /// the user's local application data, and the node logs its path. Give a full path in production.
    /// </summary>
    public string? DataDirectory { get; set; }

    /// <summary>
    /// How this node finds the others. The default is <see cref="KvBootstrap.Alone"/>, but an actor system that runs
    /// Akka.Cluster must set it explicitly.
    /// </summary>
    public KvBootstrap? Bootstrap { get; set; }

    /// <summary>
    /// The node's failure domain, such as its rack, site or availability zone. The replicas of a group are spread
    /// across zones.
    /// </summary>
    public string? Zone { get; set; }

    /// <summary>
    /// The <see cref="Zone"/> whose nodes lead the groups while they can. Give all nodes the same value. By default,
    /// each group is led by a node that is near the majority of its replicas.
    /// </summary>
    public string? PreferredLeaderZone { get; set; }

    /// <summary>
    /// True if this host and its disk never come back after a stop, like a container without a volume. The node then
    /// hands all its replicas to other nodes while it shuts down, and leaves the cluster. The default is false.
    /// </summary>
    public bool? Temporary { get; set; }

    /// <summary>
    /// True if this node keeps a copy of every group, but never votes or leads. It answers eventual, bounded and
    /// session reads from its own disk, and passes other requests on. It joins an existing cluster, so it needs a
    /// <see cref="Bootstrap"/> that finds the other nodes. The default is false.
    /// </summary>
    public bool? ReadOnly { get; set; }

    /// <summary>
    /// True if this <see cref="ReadOnly"/> node refuses writes instead of passing them on. The default is false.
    /// </summary>
    public bool? RefuseWrites { get; set; }

    /// <summary>
    /// The number of Raft groups that a new cluster starts with. By default there is one for each node, and more are
    /// added as nodes join.
    /// </summary>
    public int? Groups { get; set; }

    /// <summary>
    /// The number of shards that a new cluster divides its keys into, from 1 to 4,096. The default is 64. It cannot be
    /// changed later.
    /// </summary>
    public int? Shards { get; set; }

    /// <summary>
    /// The number of nodes that store each key, from 1 to 9. The default is 3, or fewer while the cluster has fewer
    /// nodes.
    /// </summary>
    public int? ReplicationFactor { get; set; }

    /// <summary>
    /// Any other setting, with its path relative to <c>sharded-kv</c> and its value in HOCON syntax, such as
    /// <c>["journal.kind"] = "sqlite"</c>.
    /// </summary>
    public IDictionary<string, string> Settings { get; } = new Dictionary<string, string>(StringComparer.Ordinal);
}
