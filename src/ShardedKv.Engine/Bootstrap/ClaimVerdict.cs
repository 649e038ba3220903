namespace ShardedKv.Core.Bootstrap;

/// <summary>What becomes of a process that says hello under a node's name.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ClaimVerdict
{
    /// <summary>Another process has the name and may have ended: the next hello is judged again.</summary>
    Waits = 0,

    /// <summary>The process is the node.</summary>
    IsNode = 1,

    /// <summary>Another process has the name, and both run. It stays so until the first is silent.</summary>
    IsSecond = 2,
}
