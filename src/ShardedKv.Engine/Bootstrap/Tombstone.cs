using ShardedKv.Raft;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Keeps removed replicas from being created again. For each group, a node stores a tombstone: the highest replica ID
/// that it has removed. A late message therefore cannot revive a removed replica, or start an empty one with its ID.
/// </summary>
internal static class Tombstone
{
    /// <summary>Returns whether a replica with this ID may be created on the node.</summary>
    /// <param name="tombstone">The group's tombstone, or the default value if the node has removed none of its
    /// replicas.</param>
    public static bool Allows(ReplicaId created, ReplicaId tombstone) => created > tombstone;

    /// <returns>The tombstone after this removal. It never decreases.</returns>
    public static ReplicaId After(ReplicaId removed, ReplicaId tombstone) => removed > tombstone ? removed : tombstone;
}
