using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace ShardedKv.Storage.Files;

/// <summary>Has the disk store what was written, in the way that each system requires.</summary>
/// <remarks>.NET's own flush to disk is used only on Windows. On Linux, it reports success even if the file
/// system has become read-only, as one does after a fault.</remarks>
internal static class DiskSync
{
    private const int Interrupted = 4, InvalidArgument = 22;

    /// <exception cref="IOException">The bytes may not be on the disk.</exception>
    public static void SyncToDisk(this FileStream file)
    {
        file.Flush();
        OfFile(file.SafeFileHandle, $"'{file.Name}'");
    }

    /// <summary>A file system that cannot sync at all is no error.</summary>
    /// <param name="what">Names the file in a message.</param>
    /// <exception cref="IOException">The bytes may not be on the disk.</exception>
    public static void OfFile(SafeFileHandle file, string what)
    {
        if (OperatingSystem.IsWindows())
        {
            RandomAccess.FlushToDisk(file);
        }
        else if (OnUnix(file) is not 0 and var error && !IsUnsupported(error))
        {
            throw new IOException($"Cannot sync {what}: {Marshal.GetPInvokeErrorMessage(error)}", error);
        }
    }

    /// <exception cref="IOException">The directory's names may not be on the disk.</exception>
    public static void OfDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            OfWindowsDirectory(path);
            return;
        }

        // The runtime opens no directory as a file, hence the C library.
        var descriptor = open(Encoding.UTF8.GetBytes(path + '\0'), 0);
        if (descriptor < 0)
        {
            // The number tells a shortage of descriptors from a sync that failed.
            var cause = Marshal.GetLastPInvokeError();
            throw new IOException(
                $"Cannot open the directory '{path}' to sync it: {Marshal.GetPInvokeErrorMessage(cause)}", cause);
        }

        using var directory = new SafeFileHandle(descriptor, ownsHandle: true);
        if (OnUnix(directory) is not 0 and var error)
        {
            var message = $"Cannot sync the directory '{path}': {Marshal.GetPInvokeErrorMessage(error)}";
            throw new IOException(message, IsUnsupported(error) ? new NotSupportedException(message) : null);
        }
    }

    /// <summary>Whether <see cref="OfDirectory"/> has failed because the file system cannot do that at all.</summary>
    public static bool IsImpossible(Exception failure) =>
        failure is IOException { InnerException: NotSupportedException };

    /// <summary>NTFS journals a new name, but writes its journal only later. Flushing a directory needs the right to
    /// write it, which users lack at a drive's root, and some other file systems cannot do it at all.</summary>
    private static void OfWindowsDirectory(string path)
    {
        const FileOptions opensDirectory = (FileOptions)0x02000000;
        const ushort invalidFunction = 1, invalidHandle = 6, inUse = 32, notSupported = 50, badParameter = 87;
        try
        {
            using var directory = File.OpenHandle(
                path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, opensDirectory);
            RandomAccess.FlushToDisk(directory);
        }
        catch (Exception refused) when (refused is UnauthorizedAccessException || (refused is IOException
            && (ushort)refused.HResult is invalidFunction or invalidHandle or inUse or notSupported or badParameter))
        {
            // The names are as durable as the file system makes them by itself.
        }
    }

    /// <returns>The error's number, or 0.</returns>
    private static int OnUnix(SafeFileHandle file)
    {
        // The fsync of macOS leaves the bytes in the drive's cache. F_FULLFSYNC does not, but network shares lack it.
        const int fullSync = 51;
        return OperatingSystem.IsMacOS() && ErrorOf(() => fcntl(file, fullSync)) is var error && !IsUnsupported(error)
            ? error
            : ErrorOf(() => fsync(file));
    }

    private static int ErrorOf(Func<int> call)
    {
        while (call() < 0)
        {
            if (Marshal.GetLastPInvokeError() is not Interrupted and var error)
            {
                return error;
            }
        }

        return 0;
    }

    /// <summary>The numbers are ENOTTY, ENOTSUP and EOPNOTSUPP of macOS, and ENOTSUP of Linux.</summary>
    private static bool IsUnsupported(int error) =>
        error is InvalidArgument || (OperatingSystem.IsMacOS() ? error is 25 or 45 or 102 : error is 95);

    // In C, open and fcntl take variable arguments after these two. On Apple's arm64 those go on the stack, where .NET
    // does not put them. So neither declaration may get a third parameter.
    [DllImport("libc", SetLastError = true), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int open(byte[] path, int flags);

    [DllImport("libc", SetLastError = true), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int fcntl(SafeFileHandle file, int command);

    [DllImport("libc", SetLastError = true), DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int fsync(SafeFileHandle file);
}
