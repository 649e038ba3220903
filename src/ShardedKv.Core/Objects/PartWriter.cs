namespace ShardedKv.Core.Objects;

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
/// <summary>Stores an upload's parts, <see cref="ObjectParts.AtOnce"/> at a time.</summary>
/// <remarks>A part is never overwritten: what is there under the upload's name may be a key's value by now. Where it differs, the name was used for other bytes before, and the upload
/// moves to a new place with the parts that were the same.</remarks>
/// <param name="place">Taken already.</param>
/// <param name="end">From this number on it had no parts.</param>
/// <param name="progress">Hears where a part ends that is stored.</param>
internal sealed class PartWriter(UploadPlace place, int end, IProgress<long>? progress) : IDisposable
{
    private readonly Queue<(int Number, byte[] Part, Task<bool> IsStored)> _writes = [];

    public UploadPlace Place { get; private set; } = place;

    /// <summary>Waits while too many are under way.</summary>
    /// <param name="number">All parts before it were written, or were there.</param>
    /// <param name="part">Sealed (<see cref="ObjectPart"/>).</param>
    /// <exception cref="ObjectException">This part or an earlier one cannot be stored.</exception>
    public async Task WriteAsync(int number, byte[] part, CancellationToken cancellation)
    {
        await Place.LiveAsync(cancellation).ConfigureAwait(false);
        await WaitAsync(ObjectParts.AtOnce - 1, cancellation).ConfigureAwait(false);
        _writes.Enqueue((number, part, StoreAsync(number, part, cancellation)));
    }

    /// <summary>Waits until all are stored.</summary>
    /// <exception cref="ObjectException">One cannot be.</exception>
    public Task FlushAsync(CancellationToken cancellation) => WaitAsync(0, cancellation);

    /// <summary>Writes that are under way end by themselves. Their failures are not the first.</summary>
    public void Dispose()
    {
        foreach (var write in _writes)
        {
            _ = write.IsStored.ContinueWith(static ended => ended.Exception, TaskScheduler.Default);
        }
    }

    private async Task WaitAsync(int underWayMax, CancellationToken cancellation)
    {
        while (_writes.Count > underWayMax)
        {
            if (await _writes.Peek().IsStored.ConfigureAwait(false))
            {
                _ = _writes.Dequeue();
            }
            else
            {
                await MoveAsync(cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task<bool> StoreAsync(int number, byte[] part, CancellationToken cancellation)
    {
        var isStored = await Place.Parts.TryAddAsync(number, part, mayBeThere: number < end, cancellation).ConfigureAwait(false);
        if (isStored)
        {
            progress?.Report((number * (long)KvStoreObjects.PartBytes) + part.Length - ObjectPart.SumBytes);
        }

        return isStored;
    }

    /// <summary>The oldest write has found other bytes.</summary>
    private async Task MoveAsync(CancellationToken cancellation)
    {
        var (same, unwritten) = (Place.Parts, _writes.ToArray());
        await Task.WhenAll(unwritten.Select(write => write.IsStored)).ConfigureAwait(false);
        _writes.Clear();
        (Place, end) = (Place.Elsewhere(), 0);
        await Place.TryTakeAsync(cancellation).ConfigureAwait(false);
        var number = 0;
        await foreach (var part in same.ReadAsync(0, unwritten[0].Number, cancellation).ConfigureAwait(false))
        {
            await WriteAsync(number++, ObjectPart.Seal(part.Span), cancellation).ConfigureAwait(false);
        }

        foreach (var write in unwritten)
        {
            await WriteAsync(write.Number, write.Part, cancellation).ConfigureAwait(false);
        }
    }
}
