using System.Runtime.InteropServices;
using ShardedKv.Storage.Logs.Disk;

namespace ShardedKv.Storage.Logs.Recovery;

/// <summary>A reusable buffer that holds one segment during recovery or repair.</summary>
/// <remarks>
/// <para>The newest segment is preallocated and mostly zeros. The file is therefore read through a small array, and
/// only pieces with data are copied, because the system takes far longer to map new pages than to read the file.</para>
/// <para>The buffer is native memory. A managed array of this size would make the garbage collector let several times
/// as much garbage accumulate in large arrays, long after startup.</para>
/// </remarks>
internal sealed unsafe class SegmentBytes : IDisposable
{
    private const int PieceBytes = 256 << 10;

    private void* memory;
    private int capacity;

    /// <summary>The whole buffer, which begins with the segment that was read last.</summary>
    public ReadOnlySpan<byte> Last => new(memory, capacity);

    /// <param name="written">Receives an offset from which the rest of the segment is all zeros.</param>
    /// <returns>The whole segment, including its zeros. It is valid until the next read.</returns>
    public ReadOnlySpan<byte> Read(ILogFile file, int length, out int written)
    {
        var isNew = capacity < length;
        if (isNew)
        {
            // Zeroed pages use no physical memory until they are touched.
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
