using System.Buffers;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Provides pooled memory for the items that are encoded into one batch. The memory goes back to the pool when the next
/// batch begins.
/// </summary>
internal sealed class BatchBuffer : IBufferWriter<byte>
{
    private const int ChunkBytes = 16 * 1024;

    private readonly List<byte[]> _full = [];
    private byte[] _chunk = [];
    private int _start;
    private int _end;

    /// <summary>
    /// Returns what was written since the previous call. The memory is valid until <see cref="Clear"/>.
    /// </summary>
    public ReadOnlyMemory<byte> Take()
    {
        var taken = _chunk.AsMemory(_start, _end - _start);
        _start = _end;
        return taken;
    }

    public void Clear()
    {
        _full.ForEach(chunk => ArrayPool<byte>.Shared.Return(chunk));
        _full.Clear();
        if (_chunk.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_chunk);
        }

        (_chunk, _start, _end) = ([], 0, 0);
    }

    /// <summary>Reserves contiguous space, so that this many bytes can be written without growing the buffer.</summary>
    public void Reserve(int bytes) => EnsureCapacity(bytes);

    public void Advance(int count) => _end += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        EnsureCapacity(sizeHint);
        return _chunk.AsMemory(_end);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        EnsureCapacity(sizeHint);
        return _chunk.AsSpan(_end);
    }

    // A partly written item is copied to the new chunk, so that it stays contiguous.
    private void EnsureCapacity(int bytes)
    {
        if (_chunk.Length - _end >= Math.Max(1, bytes))
        {
            return;
        }

        var begun = _end - _start;
        var next = ArrayPool<byte>.Shared.Rent(Math.Max(ChunkBytes, (2 * begun) + bytes));
        _chunk.AsSpan(_start, begun).CopyTo(next);
        if (_chunk.Length > 0)
        {
            _full.Add(_chunk);
        }

        (_chunk, _start, _end) = (next, 0, begun);
    }
}
