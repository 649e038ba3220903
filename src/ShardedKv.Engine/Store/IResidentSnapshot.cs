using ShardedKv.Core.Store;

namespace ShardedKv.Engine.Store;

/// <summary>A snapshot that has only the rows which are in memory.</summary>
internal interface IResidentSnapshot : IStoreSnapshot
{
    /// <summary>A row was asked for that only the disk knows, so nothing that was read can be trusted.</summary>
    bool IsIncomplete { get; }
}
