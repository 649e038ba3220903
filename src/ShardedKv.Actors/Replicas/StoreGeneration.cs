using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Actors.Replicas;

/// <summary>Pairs one store file with its state machine. Installing a snapshot replaces both together.</summary>
/// <remarks>It is reference-counted. The owner holds the first reference, and each <see cref="HeldStore"/> holds
/// another.</remarks>
internal sealed class StoreGeneration : IDisposable
{
    private readonly TaskCompletionSource _unused = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _references = 1;

    /// <param name="path">The store's file, which is created if it does not exist.</param>
    /// <exception cref="StoreException">The file cannot be used.</exception>
    /// <exception cref="Core.Wire.CoreFormatException">The file belongs to another group, or has a newer
    /// format.</exception>
    public StoreGeneration(GroupId group, string path, OrderedStoreOptions options)
    {
        Store = ReplicaStore.Open(path, options);
        try
        {
            if (group.Value == 0)
            {
                Meta = new MetaGroupMachine(Store);
            }
            else
            {
                Shards = new ShardGroupMachine(group, Store);
            }
        }
        catch
        {
            Store.Dispose();
            throw;
        }
    }

    public ReplicaStore Store { get; }

    /// <summary>Null for the meta group.</summary>
    public ShardGroupMachine? Shards { get; }

    /// <summary>Null for a data group.</summary>
    public MetaGroupMachine? Meta { get; }

    public IGroupMachine Machine => (IGroupMachine?)Meta ?? Shards!;

    /// <summary>Completes when the owner has retired this generation and its last reader has finished.</summary>
    public Task Unused => _unused.Task;

    /// <summary>Takes a snapshot and a reference.</summary>
    /// <param name="isLong">Whether a large part of the store will be read; see
    /// <see cref="ReplicaStore.LongSnapshot"/>.</param>
    /// <returns>Null if this generation has been replaced and has no references left.</returns>
    public HeldStore? TryHold(bool isLong = false)
    {
        var seen = Volatile.Read(ref _references);
        while (seen > 0)
        {
            var before = Interlocked.CompareExchange(ref _references, seen + 1, seen);
            if (before == seen)
            {
                try
                {
                    return new HeldStore(this, isLong ? Store.LongSnapshot() : Store.Snapshot());
                }
                catch
                {
                    Release();
                    throw;
                }
            }

            seen = before;
        }

        return null;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _references) == 0)
        {
            _unused.SetResult();
        }
    }

    public void Dispose() => Store.Dispose();
}
