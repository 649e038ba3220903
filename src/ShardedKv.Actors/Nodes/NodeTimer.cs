namespace ShardedKv.Actors.Nodes;

/// <summary>The messages that the node actor's timers send to it.</summary>
internal enum NodeTimer
{
    Tick,
    Reconcile,
    Disk,
    Founding,
}
