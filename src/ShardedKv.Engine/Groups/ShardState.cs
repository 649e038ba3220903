namespace ShardedKv.Engine.Groups;

/// <summary>The state of one generation of a shard in a group. The numbers are part of the stored format.</summary>
internal enum ShardState
{
    /// <summary>The group answers requests for the shard.</summary>
    Serving = 1,

    /// <summary>The shard is being copied from its current or previous owner. If the generation's number is above the
    /// group's configuration, the move has only been announced.</summary>
    Staging = 2,

    /// <summary>A configuration has moved the shard to another group. Its data stays unchanged until that group has
    /// received it.</summary>
    Frozen = 3,
}
