using System.Runtime.InteropServices;

namespace ShardedKv.Storage.Files;

/// <summary>Measures the disk on which a directory is.</summary>
internal static class DiskSpace
{
    /// <exception cref="IOException">The system does not tell.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    public static (long Free, long Total) Of(string directory)
    {
        if (!OperatingSystem.IsWindows())
        {
            var drive = new DriveInfo(directory);
            return (drive.AvailableFreeSpace, drive.TotalSize);
        }

        // Here DriveInfo goes by the drive letter alone. A share has none, and a disk can be mounted in a folder.
        return GetDiskFreeSpaceExW(directory.TrimEnd('\\') + '\\', out var free, out var total, out _)
            ? (free, total)
            : throw new IOException(Marshal.GetLastPInvokeErrorMessage());
    }

    [DllImport("kernel32", CharSet = CharSet.Unicode, ExactSpelling = true, SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool GetDiskFreeSpaceExW(string directory, out long free, out long total, out long unused);
}
