namespace ShardedKv.Actors.Status;

/// <summary>The status of one node.</summary>
/// <param name="Name">The node's name.</param>
/// <param name="HttpAddress">The HTTP address that the node announces, or null if it does not serve HTTP.</param>
/// <param name="RemotingAddress">The <c>host:port</c> of the node's actor system.</param>
/// <param name="Reachable">
/// True if the reporting node has heard from this node recently. It is always true for the reporting node itself.
/// </param>
/// <param name="Self">True for the node that made the report.</param>
public sealed record NodeRow(string Name, string? HttpAddress, string? RemotingAddress, bool Reachable, bool Self)
{
    /// <summary>True if the node keeps a copy of every group, and never votes or leads.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>The node's failure domain, such as its rack or site, or null if its settings name none.</summary>
    public string? Zone { get; init; }

    /// <summary>The number of replicas placed on the node, including those that are being copied or removed.</summary>
    public int Replicas { get; init; }

    /// <summary>
    /// True while the node's replicas are being moved to other nodes so that it can leave the cluster.
    /// </summary>
    public bool IsDraining { get; init; }

    /// <summary>
    /// True if the cluster has begun that drain by itself, because the node has left or is stopping for good.
    /// </summary>
    public bool IsBeingReplaced { get; init; }

    /// <summary>
    /// True if the node says that it serves requests. It is null if the node did not answer, or if its version does not
    /// report it.
    /// </summary>
    public bool? IsReady { get; init; }

    /// <summary>Why <see cref="IsReady"/> is false, or null if it is not.</summary>
    public string? NotReadyReason { get; init; }

    /// <summary>True if the node has begun to shut down.</summary>
    public bool IsStopping { get; init; }

    /// <summary>True if the node's disk has had no room for a copy of a group in the last five minutes.</summary>
    public bool RefusesCopies { get; init; }

    /// <summary>True if the node has been drained and can be stopped. It is listed for as long as it runs.</summary>
    public bool IsDrained { get; init; }

    /// <summary>
    /// A problem with the node's actor system, and its remedy: Akka.Cluster has downed it, or another actor system has
    /// quarantined it. It is null if no problem is known.
    /// </summary>
    public string? Fault { get; init; }

    /// <summary>
    /// Names the nodes that this node reaches through Akka.Remote because a direct connection fails, with the reason
    /// and the remedy. The node still serves, but more slowly. It is null if none are known.
    /// </summary>
    public string? Detour { get; init; }

    /// <summary>
    /// Says which of the node's TLS certificates expires soon or has expired, and when. It is null if none does.
    /// </summary>
    public string? CertificateWarning { get; init; }

    /// <summary>Says why the cluster's scheduled backups are failing or late. It is null if they are not.</summary>
    public string? BackupWarning { get; init; }

    /// <summary>The name of the node's history. Null if it has none yet, or did not answer.
    /// </summary>
    public string? History { get; init; }

    /// <summary>The node has met another history of the data, or has stopped for one. Null if it has not.</summary>
    public HealthFinding? OtherHistory { get; init; }

    /// <summary>
    /// Names the restore points of earlier histories, which do not expire, and those of a longer retention. It says
    /// how to delete them. Null if there are none.
    /// </summary>
    public string? BackupNote { get; init; }

    /// <summary>
    /// Says that the node can be reached from other machines without TLS or without a login, and what to do about it.
    /// Null if there is nothing to warn of.
    /// </summary>
    public string? SecurityWarning { get; init; }

    /// <summary>
    /// Says that this temporary node has more data than it could hand over within
    /// <c>sharded-kv.node.hand-over-max</c>, with the figures. Null if it has not.
    /// </summary>
    public string? HandOverWarning { get; init; }

    /// <summary>What the node has found wrong with the store's reminders and projections. Null if nothing.</summary>
    public IReadOnlyList<HealthFinding>? JobFindings { get; init; }

    /// <summary>True if the node has less free disk space than <c>sharded-kv.disk.free-bytes-min</c>.</summary>
    public bool IsDiskFull { get; init; }

    /// <summary>
    /// The version of the node's program. Like the figures below, it is null if the node did not answer, or if its
    /// version does not report it.
    /// </summary>
    public string? Version { get; init; }

    /// <summary>The highest feature level that the node's version supports.</summary>
    public int? SupportedLevel { get; init; }

    /// <summary>
    /// The milliseconds for which the node still keeps that level from taking effect. They pass only while all nodes
    /// run and support it. It is null if the node does not wait, or if <see cref="HoldsLevel"/> is true.
    /// </summary>
    public long? LevelWaitMs { get; init; }

    /// <summary>True if the node's <c>sharded-kv.raise-level-after</c> is off and that keeps its level from taking
    /// effect.</summary>
    public bool HoldsLevel { get; init; }

    /// <summary>The milliseconds since the node started.</summary>
    public long? UptimeMs { get; init; }

    /// <summary>The free space on the disk of the node's data directory.</summary>
    public long? DiskFreeBytes { get; init; }

    /// <summary>The size of that disk.</summary>
    public long? DiskBytes { get; init; }

    /// <summary>The physical memory that the node's process uses.</summary>
    public long? MemoryBytes { get; init; }

    /// <summary>
    /// The most log entries by which one of the node's replicas trails its leader. Replicas report five times a second,
    /// so under load even one that keeps up can seem to trail a little. For a read-only node that did not answer, it
    /// counts the entries that the node has not confirmed to the present leader.
    /// </summary>
    public long? LagEntries { get; init; }

    /// <summary>
    /// For a read-only node, the milliseconds since the oldest write that it has not received was committed, or 0 if it
    /// has received all. The leaders measure it, so it is known for an absent node too. It is a lower bound, because a
    /// new leader counts from its election. It is null for other nodes, and if no leader has answered.
    /// </summary>
    public long? LagMs { get; init; }

    /// <summary>The request load on this node, or null if there is none or it is unknown.</summary>
    public LoadRow? Load { get; init; }
}
