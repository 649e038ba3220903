namespace ShardedKv.Engine.Store;

/// <summary>A snapshot that reads only rows that are in memory, and never waits for the disk.</summary>
internal interface IResidentSnapshot : IStoreSnapshot
{
    /// <summary>True once a read has needed the disk. The caller must then discard everything that it read from this
    /// snapshot.</summary>
    bool IsIncomplete { get; }
}
