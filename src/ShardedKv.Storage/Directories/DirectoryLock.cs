using System.Globalization;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Directories;

/// <summary>Keeps a second process, and a second open in this one, out of a directory. The system lets go of it when the process
/// ends, however it ends.</summary>
/// <remarks>Whoever writes in a node's directory holds this lock. So it also sees to it that the files of a holder who
/// is not the node's user, such as root, stay usable for the node.</remarks>
internal sealed class DirectoryLock : IDisposable
{
    private const string LockName = "LOCK";

    // Beside the locked file: the runtime refuses even to read that.
    private const string HolderName = "LOCK.pid";

    private readonly FileStream file;
    private readonly string holderPath;
    private readonly BorrowedDirectory? borrowed;

    private DirectoryLock(FileStream file, string holderPath, BorrowedDirectory? borrowed)
    {
        this.file = file;
        this.holderPath = holderPath;
        this.borrowed = borrowed;
    }

    public static bool Owns(string fileName) => fileName is LockName or HolderName;

    public static DirectoryLock Take(string directory)
    {
        var holderPath = Path.Combine(directory, HolderName);
        var lockPath = Path.Combine(directory, LockName);
        var borrowed = BorrowedDirectory.Of(directory, lockPath);
        FileStream file;
        try
        {
            file = Patiently.Open(() => Open(lockPath));
        }
        catch (IOException failure) when (MeansLocked(failure))
        {
            throw new DataDirectoryException(
                DataDirectoryRefusal.LockedByAnotherProcess,
                directory,
                $"{Holder(holderPath)} has it open",
                "Stop that process, or give this node a directory of its own",
                failure);
        }

        try
        {
            CheckThatItHolds(directory, lockPath);

            // A holder that was killed may have been another user, whose file this one cannot write.
            Patiently.Delete(holderPath);
            File.WriteAllText(holderPath, Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
            PrivateFiles.CloseToOthers(lockPath);
            PrivateFiles.CloseToOthers(holderPath);
            return new DirectoryLock(file, holderPath, borrowed);
        }
        catch
        {
            file.Dispose();
            throw;
        }
        finally
        {
            borrowed?.HandOver();
        }
    }

    /// <summary>Does now what <see cref="Dispose"/> does for new files, in case a long task is interrupted.</summary>
    public void HandOverNewFiles() => borrowed?.HandOver();

    public void Dispose()
    {
        HandOverNewFiles();
        Patiently.Delete(holderPath);
        file.Dispose();
    }

    private static FileStream Open(string lockPath) => new(lockPath, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);

    /// <summary>The runtime passes over a file system that knows no locks, and over all of them when it is told to: a second open then succeeds, and so would
    /// another process's.</summary>
    private static void CheckThatItHolds(string directory, string lockPath)
    {
        try
        {
            Open(lockPath).Dispose();
        }
        catch (IOException failure) when (MeansLocked(failure))
        {
            return;
        }

        throw new DataDirectoryException(
            DataDirectoryRefusal.NotLockable,
            directory,
            "locking its LOCK file has no effect, so a second node could open the directory and corrupt it",
            "Put it on a local disk, or mount its file system with locking enabled; "
            + "DOTNET_SYSTEM_IO_DISABLEFILELOCKING must not be set");
    }

    // EWOULDBLOCK of Linux and of macOS; the sharing violation of Windows.
    private static bool MeansLocked(IOException failure) => failure.HResult is 11 or 35 or unchecked((int)0x80070020);

    private static string Holder(string holderPath)
    {
        try
        {
            var text = File.ReadAllText(holderPath);
            return !int.TryParse(text, CultureInfo.InvariantCulture, out var pid) ? "another process"
                : pid == Environment.ProcessId ? $"this process ({pid})"
                : $"process {pid}";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return "another process";
        }
    }
}
