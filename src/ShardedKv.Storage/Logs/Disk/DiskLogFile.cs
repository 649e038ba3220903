using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Logs.Disk;

/// <summary>Implements <see cref="ILogFile"/> with a real file.</summary>
internal sealed class DiskLogFile(SafeFileHandle handle) : ILogFile
{
    /// <summary>Writes of this size come from restores, moves and large values.</summary>
    private const int LargeWriteBytesMin = 256 * 1024;

    private const int DontNeed = 4;

    private const int PreparedBytes = 256 * 1024;

    // The system caches a larger write in larger units, and each later sync would look through a whole one.
    private static readonly byte[] Zeros = new byte[16 * 1024];

    private long largeWriteEnd;
    private long preparedEnd;

    public long Length => RandomAccess.GetLength(handle);

    /// <summary>Whether it is certain that no directory lists the file any more.</summary>
    public bool IsUnlinked => OperatingSystem.IsLinux() && HardLinks.CountOf(handle) == 0;

    public int Read(long offset, Span<byte> into)
    {
        var done = 0;
        while (done < into.Length)
        {
            var read = RandomAccess.Read(handle, into[done..], offset + done);
            if (read == 0)
            {
                break;
            }

            done += read;
        }

        return done;
    }

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        RandomAccess.Write(handle, bytes, offset);
        largeWriteEnd = bytes.Length >= LargeWriteBytesMin ? offset + bytes.Length : 0;
    }

    /// <summary>Writes zeros ahead of the appends. The first write into a block that was only reserved makes the next
    /// sync store the file system's records too, which doubles its time.</summary>
    public void PrepareAppends(long offset)
    {
        if (offset < preparedEnd)
        {
            return;
        }

        var end = Math.Min(Length, offset + PreparedBytes);
        for (preparedEnd = offset; preparedEnd + Zeros.Length <= end; preparedEnd += Zeros.Length)
        {
            RandomAccess.Write(handle, Zeros, preparedEnd);
        }
    }

    public void SetLength(long bytes)
    {
        preparedEnd = 0;
        var length = Length;
        if (bytes <= length || !OperatingSystem.IsLinux() || !Environment.Is64BitProcess)
        {
            RandomAccess.SetLength(handle, bytes);
            return;
        }

        // Setting only the length would create a sparse file, and a later write into it could find the disk full.
        var error = posix_fallocate(handle, length, bytes - length);
        if (error != 0)
        {
            throw new IOException($"Cannot preallocate {bytes} bytes: {Marshal.GetPInvokeErrorMessage(error)}", error);
        }
    }

    public void Sync()
    {
        if (!OperatingSystem.IsLinux())
        {
            DiskSync.OfFile(handle, "a file of the log");
        }
        else if (fdatasync(handle) != 0)
        {
            // The call is never retried, even after an interruption, because the kernel may report a write error only
            // once.
            throw new IOException(
                $"fdatasync failed: {Marshal.GetLastPInvokeErrorMessage()}", Marshal.GetLastPInvokeError());
        }
        else if (largeWriteEnd > 0 && Environment.Is64BitProcess)
        {
            // The log is hardly ever read, and data in bulk would push the stores' files out of the system's cache.
            _ = posix_fadvise(handle, 0, largeWriteEnd, DontNeed);
        }
    }

    public void Dispose() => handle.Dispose();

    [SupportedOSPlatform("linux")]
    [DllImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int fdatasync(SafeFileHandle file);

    [SupportedOSPlatform("linux")]
    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int posix_fallocate(SafeFileHandle file, long offset, long length);

    [SupportedOSPlatform("linux")]
    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int posix_fadvise(SafeFileHandle file, long offset, long length, int advice);
}
