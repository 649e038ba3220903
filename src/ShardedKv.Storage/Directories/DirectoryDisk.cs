using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Directories;

/// <summary>The disk under a data directory: what it refuses is said in the words of the directory.</summary>
internal static class DirectoryDisk
{
    /// <summary>Of the 259 characters that RocksDB can use on Windows, the rest is for the names below the directory.
    /// </summary>
    private const int WindowsPathLengthMax = 180;

    /// <summary>RocksDB reports a file whose path Windows cannot use as missing, which would look like damage.
    /// </summary>
    /// <param name="path">A full path, in which Windows has already replaced a reserved name by its device.</param>
    /// <exception cref="DataDirectoryException">The path cannot be that of a data directory.</exception>
    public static void RequireUsablePath(string path)
    {
        var problem = path is ['\\', '\\', '.' or '?', '\\', ..]
            ? @"it has a name that Windows reserves, such as NUL or CON, or it begins with \\?\"
            : FileFailures.MistakeIn(path) is { } mistake ? mistake
            : path.Length > WindowsPathLengthMax
            ? $"its path has {path.Length} characters, and the limit on Windows is {WindowsPathLengthMax}"
            : null;
        if (OperatingSystem.IsWindows() && problem is not null)
        {
            throw new DataDirectoryException(
                DataDirectoryRefusal.Unwritable, path, problem, "Choose, or move it to, a path such as C:/skv/data");
        }
    }

    public static void Use(string path, Action act) => Use(path, () =>
    {
        act();
        return true;
    });

    /// <summary>Finds another user's files that this one cannot read, such as those of a node that root ran and that
    /// was killed. They would otherwise stop a replica again and again, long after the start.</summary>
    /// <exception cref="UnauthorizedAccessException">There is such a file or directory.</exception>
    public static void RequireReadable(string directory)
    {
        if (OperatingSystem.IsWindows() || !Directory.Exists(directory))
        {
            return;
        }

        var below = new EnumerationOptions
        {
            RecurseSubdirectories = true,
            IgnoreInaccessible = false,
            AttributesToSkip = FileAttributes.ReparsePoint,
        };
        foreach (var path in Directory.EnumerateFiles(directory, "*", below))
        {
            if (UnixFiles.StatusOf(path) is { IsRegularFile: true } file && file.Owner != UnixFiles.CurrentUser)
            {
                using var opened = UnixFiles.Open(null, path)
                    ?? throw new UnauthorizedAccessException($"'{path}' belongs to user {file.Owner}");
            }
        }
    }

    public static T Use<T>(string path, Func<T> act)
    {
        try
        {
            return act();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new DataDirectoryException(
                DataDirectoryRefusal.Unwritable,
                path,
                $"it cannot be used: {failure.Message}",
                FullDisk.IsMeantBy(failure) ? "Free up space on its disk"
                    : DiskSync.IsImpossible(failure)
                    ? "Choose a directory on a local disk. A virtual machine's shared folder cannot keep data safely"
                    : failure is UnauthorizedAccessException && !OperatingSystem.IsWindows()
                    ? "Run this as the node's user, and give that user all of the directory with 'chown -R'"
                    : "Check that the path is a directory which this user may read and write",
                failure);
        }
    }
}
