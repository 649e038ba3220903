namespace ShardedKv.Core.HandOff;

/// <summary>The numbers are in the store's format.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum CopyPhase
{
    /// <summary>The source's rows, in the order of their keys.</summary>
    Rows = 1,

    /// <summary>What the source's log has changed since.</summary>
    Changes = 2,
}
