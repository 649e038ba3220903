namespace ShardedKv.Engine.HandOff;

/// <summary>The two phases of a shard's copy. The numbers are part of the store's format.</summary>
internal enum CopyPhase
{
    /// <summary>The target copies the source's rows in key order.</summary>
    Rows = 1,

    /// <summary>The target copies the rows that the source's log has changed since they were read.</summary>
    Changes = 2,
}
