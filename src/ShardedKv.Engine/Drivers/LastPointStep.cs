namespace ShardedKv.Engine.Drivers;

/// <summary>How far a node is on the way to its cluster's last restore point. Hellos carry the numbers.</summary>
/// <remarks>From <see cref="Refusing"/> on, the node's replicas take no writes of clients. From <see cref="Closed"/>
/// on, the node never takes one again, and makes the other nodes refuse them too.</remarks>
internal enum LastPointStep
{
    None = 0,

    /// <summary>The node's application has stopped. Those of other nodes may still write.</summary>
    Finished = 1,

    /// <summary>Another node has closed. A node that stays takes writes again when that one has gone.</summary>
    Refusing = 2,

    /// <summary>The node only runs on until there is a point.</summary>
    Closed = 3,

    /// <summary>The node has given up on a point with all writes.</summary>
    Failed = 4,

    /// <summary>The target has a point that was begun while all nodes refused writes.</summary>
    Published = 5,
}
