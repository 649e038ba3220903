using ShardedKv.Raft;

namespace ShardedKv.Storage.Files;

/// <summary>Makes a new store out of rows in key order. Disposing of it deletes what is not finished.</summary>
internal interface IStoreLoad : IDisposable
{
    void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>Makes the store durable at this position, under its final name.</summary>
    void Finish(LogPosition applied);
}
