using ShardedKv.Core.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage;

/// <summary>One replica's data on disk, for programs that open a store themselves. A new store is a SQLite file. An
/// existing one is opened with the engine that wrote it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SqliteOrderedStore : IOrderedStore
{
    private SqliteOrderedStore(ReplicaStore store) => Store = store;

    /// <inheritdoc cref="ReplicaStore.DurableAdvanced"/>
    public event Action<LogPosition>? DurableAdvanced
    {
        add => Store.DurableAdvanced += value;
        remove => Store.DurableAdvanced -= value;
    }

    /// <inheritdoc cref="ReplicaStore.Failed"/>
    public event Action<StoreException>? Failed
    {
        add => Store.Failed += value;
        remove => Store.Failed -= value;
    }

    public LogPosition Applied => Store.Applied;

    public LogPosition Durable => Store.Durable;

    /// <inheritdoc cref="ReplicaStore.Status"/>
    public StoreStatus Status => Store.Status;

    /// <inheritdoc cref="ReplicaStore.Failure"/>
    public StoreException? Failure => Store.Failure;

    internal ReplicaStore Store { get; }

    /// <inheritdoc cref="ReplicaStore.Open"/>
    public static SqliteOrderedStore Open(string path, OrderedStoreOptions options) =>
        new(ReplicaStore.Open(path, options));

    /// <inheritdoc cref="ReplicaStore.Snapshot"/>
    public IStoreSnapshot Snapshot() => Store.Snapshot();

    /// <inheritdoc cref="ReplicaStore.LongSnapshot"/>
    public IStoreSnapshot LongSnapshot() => Store.LongSnapshot();

    /// <inheritdoc cref="ReplicaStore.Write"/>
    public void Write(StoreBatch batch) => Store.Write(batch);

    /// <inheritdoc cref="ReplicaStore.SaveSpace"/>
    public void SaveSpace(bool isOn) => Store.SaveSpace(isOn);

    /// <inheritdoc cref="ReplicaStore.ApproximateSize"/>
    public RangeSize ApproximateSize(ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end) =>
        Store.ApproximateSize(first, end);

    /// <inheritdoc cref="ReplicaStore.Count"/>
    public (RangeSize Size, byte[]? Next) Count(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int rowsMax) =>
        Store.Count(first, end, rowsMax);

    /// <inheritdoc cref="ReplicaStore.FlushAsync"/>
    public Task FlushAsync() => Store.FlushAsync();

    /// <inheritdoc cref="ReplicaStore.Dispose"/>
    public void Dispose() => Store.Dispose();
}
