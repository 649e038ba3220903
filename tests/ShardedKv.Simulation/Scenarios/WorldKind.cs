namespace ShardedKv.Simulation.Scenarios;

/// <summary>Which worlds the seeds of a campaign draw.</summary>
internal enum WorldKind
{
    Any,

    /// <summary>Whose groups hand shards over to each other.</summary>
    Moves,

    /// <summary>The same, whose nodes are lost, drained and come back empty meanwhile.</summary>
    Members,

    /// <summary>Whose clients send requests of every kind to the same few keys.</summary>
    Mixed,

    /// <summary>Mixed worlds with more shards and moves, in which a collection gets most of the requests.</summary>
    Collections,

    /// <summary>Such worlds, whose only clients are persistent actors and their operator.</summary>
    Entities,

    /// <summary>The same clients, on nodes that found a cluster and run its meta group and controller.</summary>
    Cluster,

    /// <summary>Such clusters, which lose a majority for good and are recovered.</summary>
    Recovery,

    /// <summary>Such clusters, which decide which members of Akka.Cluster are dead.</summary>
    Failover,

    /// <summary>Such clusters, whose hosts an operator adds, replaces and removes.</summary>
    Deployments,

    /// <summary>Mixed and cluster worlds whose regions have tiny limits.</summary>
    Overload,

    /// <summary>Clusters in distant zones, whose links fail one by one and in one direction.</summary>
    Links,
}
