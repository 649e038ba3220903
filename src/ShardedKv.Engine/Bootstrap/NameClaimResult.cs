namespace ShardedKv.Engine.Bootstrap;

/// <summary>The decision about a process that sends a hello under a node's name.</summary>
internal enum NameClaimResult
{
    /// <summary>Another process holds the name, but may have exited. The next hello is checked again.</summary>
    Waits = 0,

    /// <summary>The process is accepted as that node.</summary>
    IsNode = 1,

    /// <summary>
    /// The process is a duplicate: another process holds the name and is still running. This lasts until the holder
    /// goes silent.
    /// </summary>
    IsSecond = 2,
}
