using System.Runtime.CompilerServices;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Cuts;

namespace ShardedKv.Actors.Replicas;

/// <summary>One moment of a replica's store, with the state machine that belongs to it: kept, whatever store takes its place, until this
/// is disposed of.</summary>
internal sealed class HeldStore(StoreGeneration generation, IStoreSnapshot snapshot) : IPinnedStore
{
    private int _disposed;

    /// <summary>How many hold the same snapshot. Null until it is shared, which most are not.</summary>
    private StrongBox<int>? _holders;

    public StoreGeneration Generation => generation;

    public IStoreSnapshot Snapshot => snapshot;

    ShardGroupMachine IPinnedStore.Machine =>
        generation.Shards ?? throw new InvalidOperationException("The meta group has no shards.");

    /// <summary>Another hold on the same moment, which may outlive this one. Not while this one is being disposed.
    /// </summary>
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
            generation.Leave();
        }
    }
}
