using ShardedKv.Actors.Backups;

namespace ShardedKv.Node.Door;

/// <summary>A door that can fetch another node's export while the direct link to that node is broken.</summary>
internal interface IFetchesExports
{
    RelayedExports RelayedExports { get; }
}
