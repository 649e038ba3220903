namespace ShardedKv.Core.HandOff;

[EditorBrowsable(EditorBrowsableState.Never)]
public enum HandOffRefusal
{
    /// <summary>The group is not as far yet, or the command comes in one entry with another for the same generation. To be sent again.</summary>
    NotReady = 1,

    /// <summary>There is no such generation that takes the command, and will not be.</summary>
    Gone = 2,

    /// <summary>The copy is elsewhere than the command expects.</summary>
    CursorMoved = 3,

    /// <summary>What is copied is not what the source has: the copy has to begin again.</summary>
    HashDiffers = 4,

    /// <summary>The command contradicts the shard map, or its rows are no rows of a shard.</summary>
    Malformed = 5,
}
