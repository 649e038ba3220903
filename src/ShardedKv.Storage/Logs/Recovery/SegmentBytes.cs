using System.Runtime.InteropServices;
using ShardedKv.Storage.Logs.Disk;

namespace ShardedKv.Storage.Logs.Recovery;

/// <summary>A segment in memory. The newest one is preallocated and mostly zeros: those are looked at in a piece of memory that is used again and again, since the system
/// takes far longer to give a process new pages than to read the file.</summary>
/// <remarks>The memory is not the collector's. An array of this size would have it wait for several times as much garbage in large arrays, long after the start.</remarks>
internal sealed unsafe class SegmentBytes : IDisposable
{
    private const int PieceBytes = 256 << 10;

    private void* memory;
    private int capacity;

    /// <summary>Begins with the segment that was read last.</summary>
    public ReadOnlySpan<byte> Last => new(memory, capacity);

    /// <param name="written">From there on the segment is all zeros.</param>
    /// <returns>The whole segment, zeros included; valid until the next one is read.</returns>
    public ReadOnlySpan<byte> Read(ILogFile file, int length, out int written)
    {
        var isNew = capacity < length;
        if (isNew)
        {
            // Zeros that take no memory until they are touched.
            Dispose();
            memory = NativeMemory.AllocZeroed((nuint)length);
            capacity = length;
        }

        var buffer = new Span<byte>(memory, capacity);
        var piece = new byte[Math.Min(PieceBytes, length)];
        var (at, read) = (0, 0);
        written = 0;
        while (at < length && (read = file.Read(at, piece.AsSpan(0, Math.Min(piece.Length, length - at)))) > 0)
        {
            if (piece.AsSpan(0, read).ContainsAnyExcept((byte)0))
            {
                piece.AsSpan(0, read).CopyTo(buffer[at..]);
                written = at + read;
            }
            else if (!isNew)
            {
                buffer.Slice(at, read).Clear();
            }

            at += read;
        }

        return buffer[..at];
    }

    public void Dispose()
    {
        NativeMemory.Free(memory);
        memory = null;
        capacity = 0;
    }
}
