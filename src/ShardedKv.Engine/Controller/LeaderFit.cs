namespace ShardedKv.Engine.Controller;

/// <summary>Says how well a node is placed to lead a group, as <see cref="LeaderPreference"/> rates it.</summary>
internal enum LeaderFit
{
    /// <summary>The node may be given the leadership.</summary>
    Good,

    /// <summary>The node is not given the leadership, but may keep it.</summary>
    Tolerable,

    /// <summary>The node has to give up the leadership.</summary>
    Poor,
}
