namespace ShardedKv.Engine.HandOff;

/// <summary>The reasons for which a group refuses a <see cref="HandOffCommand"/>.</summary>
internal enum HandOffRefusal
{
    /// <summary>The group cannot apply the command yet, or the same log entry has already changed the generation. The
    /// command should be retried.</summary>
    NotReady = 1,

    /// <summary>No generation accepts the command, and none ever will.</summary>
    Gone = 2,

    /// <summary>The copy's cursor is not the one that the command expects.</summary>
    CursorMoved = 3,

    /// <summary>The copied rows do not match the source's hash, so the copy must restart.</summary>
    HashDiffers = 4,

    /// <summary>The command contradicts the shard map, or has rows that cannot belong to a shard.</summary>
    Malformed = 5,
}
