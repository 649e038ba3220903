namespace ShardedKv.Core.HandOff;

/// <summary>The numbers are in the wire format.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum PullRefusal
{
    /// <summary>The source has not come to the configuration before that one, or has the shard not yet itself, or is behind what was copied.</summary>
    NotReady = 1,

    /// <summary>The source has no such generation: that hand-off has ended, or never was.</summary>
    NotHere = 2,

    /// <summary>The log begins after what was asked for: the copy has to begin again.</summary>
    Compacted = 3,

    /// <summary>Another replica has to be asked.</summary>
    NotLeader = 4,
}
