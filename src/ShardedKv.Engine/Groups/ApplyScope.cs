using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Groups;

/// <summary>Collects the writes of one log entry in a batch, and lets the entry's commands read the store as if those
/// writes had been made.</summary>
/// <remarks>The store itself does not change until the state machine writes <see cref="Batch"/>. A nested scope holds
/// tentative writes, such as those of a transaction's trial run. This class is not thread-safe.</remarks>
internal sealed class ApplyScope : IDisposable
{
    private readonly IOrderedStore? store;
    private readonly ApplyScope? parent;
    private CachingSnapshot? before;
    private long copiedBytes;

    public ApplyScope(IOrderedStore store, StoreBatch batch) => (this.store, Batch) = (store, batch);

    /// <summary>Creates a scope whose writes are never stored. The caller still owns the snapshot.</summary>
    public ApplyScope(IStoreSnapshot snapshot) =>
        (before, Batch) = (new CachingSnapshot(snapshot), new StoreBatch(snapshot.Applied));

    /// <summary>Creates a nested scope, whose writes reach <paramref name="parent"/> only if
    /// <see cref="MergeIntoParent"/> is called.</summary>
    public ApplyScope(ApplyScope parent) => (this.parent, Batch) = (parent, new StoreBatch(parent.Batch.Applied));

    public StoreBatch Batch { get; }

    /// <summary>The feature level in the entry's header. A rule that came with a level applies only to entries of at
    /// least that level, so that older entries do on replay what they did at first.</summary>
    public int Level
    {
        get => parent?.Level ?? field;
        set;
    }

    /// <summary>The group's cache of index coverages. It is null in a scope whose writes are never stored.</summary>
    public KnownCoverages? Coverages
    {
        get => parent?.Coverages ?? field;
        init;
    }

    /// <summary>Whether the writes belong to a transaction that has committed, so that no rule may refuse
    /// them.</summary>
    public bool IsDecided { get; init; }

    /// <summary>The bytes of stored values that the entry has copied into new rows and replies.
    /// <see cref="RewriteLimits"/> bounds them.</summary>
    public long CopiedBytes => parent?.CopiedBytes ?? copiedBytes;

    /// <summary>The named locks that this entry has granted to waiting clients, with their new holders.</summary>
    public List<(Key Lock, LockHolder Holder)> GrantedLocks { get; } = [];

    /// <summary>A snapshot of the store before this entry, without the writes in <see cref="Batch"/>.</summary>
    public CachingSnapshot Before => parent?.Before ?? (before ??= new CachingSnapshot(store!.Snapshot()));

    /// <summary>Reads a row, including the changes that the entry has made so far.</summary>
    public bool TryGet(byte[] key, out ReadOnlyMemory<byte> value)
    {
        if (Batch.TryGet(key, out var written))
        {
            value = written.GetValueOrDefault();
            return written is not null;
        }

        return parent?.TryGet(key, out value) ?? Before.TryRead(key, out value);
    }

    /// <summary>Like <see cref="TryGet"/>, for a row that many entries read and few write.</summary>
    public bool TryGetPopular(byte[] key, out ReadOnlyMemory<byte> value) =>
        IsWritten(key) ? TryGet(key, out value) : Before.TryGetPopular(key, out value);

    /// <summary>Caches a row that the caller knows to be in the store, which saves a later lookup. It does nothing if
    /// the entry has written that row.</summary>
    public void CacheExistingRow(byte[] key, ReadOnlyMemory<byte> value)
    {
        if (!IsWritten(key))
        {
            Before.Cache(key, value);
        }
    }

    /// <summary>Writes a row that the caller knows not to exist. The update of the state hash then need not search the
    /// store's files for an old value.</summary>
    public void PutNew(byte[] key, ReadOnlyMemory<byte> value)
    {
        if (!IsWritten(key))
        {
            Before.Cache(key, null);
        }

        Batch.Put(key, value);
    }

    /// <summary>Writes a run if its range has no rows yet. It must not be called on a nested scope.</summary>
    /// <returns>False if nothing was written, so that the caller must write the rows one by one.</returns>
    public bool TryPutRun(SortedRun run) =>
        !Before.Scan(run.Range.First, run.Range.End, descending: false, valueBytesMax: 0).Any() && Batch.TryAddRun(run);

    /// <summary>Adds to <see cref="CopiedBytes"/> before a row is written again with its old value. A row that is in
    /// the batch already does not count, because it takes no more memory.</summary>
    public void CountRewrite(byte[] key, int bytes) => CountCopy(IsWritten(key) ? 0 : bytes);

    public void CountCopy(int bytes)
    {
        copiedBytes += bytes;
        parent?.CountCopy(bytes);
    }

    /// <summary>Copies the writes of this nested scope into its parent's batch.</summary>
    public void MergeIntoParent()
    {
        foreach (var (key, written) in Batch.Writes)
        {
            if (written is { } value)
            {
                parent!.Batch.Put(key, value);
            }
            else
            {
                parent!.Batch.Delete(key);
            }
        }
    }

    public void Dispose()
    {
        if (store is not null)
        {
            before?.Dispose();
        }
    }

    private bool IsWritten(byte[] key) => Batch.TryGet(key, out _) || parent?.IsWritten(key) == true;
}
