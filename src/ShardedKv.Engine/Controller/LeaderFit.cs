namespace ShardedKv.Engine.Controller;

/// <summary>How well a node is placed to lead a group, as <see cref="LeaderPreference"/> judges it.</summary>
internal enum LeaderFit
{
    /// <summary>It may be given the leadership.</summary>
    Good,

    /// <summary>It is not given the leadership, but need not give it up.</summary>
    Tolerable,

    /// <summary>It has to give the leadership up.</summary>
    Poor,
}
