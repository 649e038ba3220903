using System.Runtime.CompilerServices;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Actors.Replicas;

/// <summary>Pins a snapshot of a replica's store together with its state machine. Both stay usable until this object is
/// disposed, even if the store is replaced meanwhile.</summary>
internal sealed class HeldStore(StoreGeneration generation, IStoreSnapshot snapshot) : IPinnedStore
{
    private int _disposed;

    /// <summary>The reference count of the snapshot. Null until it is shared, which most snapshots never are.</summary>
    private StrongBox<int>? _holders;

    public StoreGeneration Generation => generation;

    public IStoreSnapshot Snapshot => snapshot;

    ShardGroupMachine IPinnedStore.Machine =>
        generation.Shards ?? throw new InvalidOperationException("The meta group has no shards.");

    /// <summary>Returns another reference to the same snapshot, which may outlive this one. It must not be called
    /// concurrently with <see cref="Dispose"/>.</summary>
    public HeldStore Share()
    {
        _holders ??= new(1);
        Interlocked.Increment(ref _holders.Value);
        return new HeldStore(generation, snapshot) { _holders = _holders };
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 0
            && (_holders is null || Interlocked.Decrement(ref _holders.Value) == 0))
        {
            snapshot.Dispose();
            generation.Release();
        }
    }
}
