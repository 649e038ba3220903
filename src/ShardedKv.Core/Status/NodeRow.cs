namespace ShardedKv.Actors.Status;

/// <param name="HttpAddress">host:port as the node announces it; absent when it serves no HTTP.</param>
/// <param name="RemotingAddress">host:port of the actor system.</param>
/// <param name="Reachable">Heard from within the peer link's time limit; always true of the reporting node.</param>
/// <param name="Self">The node that made the report.</param>
public sealed record NodeRow(string Name, string? HttpAddress, string? RemotingAddress, bool Reachable, bool Self)
{
    /// <summary>Replicas that are placed on it, those on their way out included.</summary>
    public int Replicas { get; init; }

    /// <summary>Its replicas are moved to other nodes; then it is none of the cluster's any more.</summary>
    public bool IsDraining { get; init; }

    /// <summary>The node was drained: it is none of the cluster's, and can be stopped. Shown for as long as it is there.</summary>
    public bool IsDrained { get; init; }

    /// <summary>What is wrong with its actor system, and the remedy: Akka.Cluster has downed it, or another actor system has quarantined it. Absent: nothing, as far as it can be asked.</summary>
    public string? Fault { get; init; }

    /// <summary>Which nodes it speaks with through Akka.Remote, because their links cannot be reached, with the reason and the remedy. It serves, more slowly. Absent: none, as far as it can be
    /// asked.</summary>
    public string? Detour { get; init; }

    /// <summary>Which certificate of the node's TLS expires soon or has expired, and when. Absent: none does.</summary>
    public string? CertificateWarning { get; init; }

    /// <summary>Its disk has less room than <c>sharded-kv.disk.free-bytes-min</c>.</summary>
    public bool IsDiskFull { get; init; }

    /// <summary>What clients ask this node. Absent: nothing, or it is not known.</summary>
    public LoadRow? Load { get; init; }
}
