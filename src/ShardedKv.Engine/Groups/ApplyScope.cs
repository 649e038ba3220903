using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Store;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Collections;

namespace ShardedKv.Engine.Groups;

/// <summary>One entry's application: the batch that grows, over the store as the entry found it.</summary>
internal sealed class ApplyScope : IDisposable
{
    private readonly IOrderedStore? store;
    private readonly ApplyScope? parent;
    private ReadRows? before;
    private long copiedBytes;

    public ApplyScope(IOrderedStore store, StoreBatch batch) => (this.store, Batch) = (store, batch);

    /// <summary>For writes that no store will get. The snapshot stays the caller's.</summary>
    public ApplyScope(IStoreSnapshot snapshot) =>
        (before, Batch) = (new ReadRows(snapshot), new StoreBatch(snapshot.Applied));

    /// <summary>For writes that go to the entry's only with <see cref="Keep"/>.</summary>
    public ApplyScope(ApplyScope parent) => (this.parent, Batch) = (parent, new StoreBatch(parent.Batch.Applied));

    public StoreBatch Batch { get; }

    /// <summary>The feature level in the entry's header. A rule that came with a level applies only to entries of at
    /// least that level, so that older entries do on replay what they did at first.</summary>
    public int Level
    {
        get => parent?.Level ?? field;
        set;
    }

    /// <summary>Null for writes that no store will get.</summary>
    public KnownCoverages? Coverages
    {
        get => parent?.Coverages ?? field;
        init;
    }

    /// <summary>The writes are those of a transaction that has committed, so nothing may refuse them.</summary>
    public bool IsDecided { get; init; }

    /// <summary>How much of stored values the entry has copied into new rows and replies (<see cref="RewriteLimits"/>).
    /// </summary>
    public long CopiedBytes => parent?.CopiedBytes ?? copiedBytes;

    /// <summary>Locks that came to somebody who has waited for them.</summary>
    public List<(Key Lock, LockHolder Holder)> Passed { get; } = [];

    /// <summary>The store without the batch.</summary>
    public ReadRows Before => parent?.Before ?? (before ??= new ReadRows(store!.Snapshot()));

    /// <summary>As the commands before this one in the entry have left it.</summary>
    public bool TryGet(byte[] key, out ReadOnlyMemory<byte> value)
    {
        if (Batch.TryGet(key, out var written))
        {
            value = written.GetValueOrDefault();
            return written is not null;
        }

        return parent?.TryGet(key, out value) ?? Before.TryRead(key, out value);
    }

    /// <summary>The same for a row that many entries read and few write.</summary>
    public bool TryGetPopular(byte[] key, out ReadOnlyMemory<byte> value) =>
        IsWritten(key) ? TryGet(key, out value) : Before.TryGetPopular(key, out value);

    /// <summary>The store has this row, unless the entry has changed it: whoever asks need not look.</summary>
    public void Know(byte[] key, ReadOnlyMemory<byte> value)
    {
        if (!IsWritten(key))
        {
            Before.Know(key, value);
        }
    }

    /// <summary>Writes a row that does not exist. The state's hash then need not search the store's files for it.
    /// </summary>
    public void PutNew(byte[] key, ReadOnlyMemory<byte> value)
    {
        if (!IsWritten(key))
        {
            Before.Know(key, null);
        }

        Batch.Put(key, value);
    }

    /// <summary>Called before a row is written again with its old value. A row that the entry holds already takes no
    /// more memory then.</summary>
    public void CountRewrite(byte[] key, int bytes) => CountCopy(IsWritten(key) ? 0 : bytes);

    public void CountCopy(int bytes)
    {
        copiedBytes += bytes;
        parent?.CountCopy(bytes);
    }

    public void Keep()
    {
        foreach (var write in Batch)
        {
            if (write.Value is { } value)
            {
                parent!.Batch.Put(write.Key, value);
            }
            else
            {
                parent!.Batch.Delete(write.Key);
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
