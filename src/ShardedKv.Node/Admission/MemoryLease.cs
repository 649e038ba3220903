using ShardedKv.Actors.Memory;
using ShardedKv.Engine.Admission;

namespace ShardedKv.Node.Admission;

/// <summary>An amount of the clients' memory that one holder changes as its needs do. One caller at a time.</summary>
internal sealed class MemoryLease(ClientMemory memory)
{
    private MemoryUse _use;

    public long Bytes { get; private set; }

    public bool TryResize(MemoryUse use, long bytes) =>
        memory.TryTake(use, bytes - KeptFor(use)) && Resized(use, bytes);

    public void Resize(MemoryUse use, long bytes)
    {
        memory.Take(use, bytes - KeptFor(use));
        Resized(use, bytes);
    }

    /// <inheritdoc cref="ClientMemory.TakeAsync"/>
    public async ValueTask<bool> ResizeAsync(MemoryUse use, long bytes, TimeSpan patience, CancellationToken cancellation) =>
        await memory.TakeAsync(use, bytes - KeptFor(use), patience, cancellation).ConfigureAwait(false)
        && Resized(use, bytes);

    public void Release()
    {
        if (Bytes > 0)
        {
            memory.Release(_use, Bytes);
            Bytes = 0;
        }
    }

    private long KeptFor(MemoryUse use) => use == _use ? Bytes : 0;

    private bool Resized(MemoryUse use, long bytes)
    {
        if (use != _use)
        {
            Release();
        }

        (_use, Bytes) = (use, bytes);
        return true;
    }
}
