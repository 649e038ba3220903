using Microsoft.Win32.SafeHandles;

namespace ShardedKv.Storage.Files;

/// <summary>Keeps other users of the machine from reading stored keys and values, whatever the umask is.</summary>
/// <remarks>
/// The group keeps the rights that the umask leaves it, because Kubernetes gives a pod its volume through a group
/// (<c>fsGroup</c>). On Windows, files inherit the access rules of their directory.
/// </remarks>
internal static class PrivateFiles
{
    private const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    private const UnixFileMode NewFile =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite;

    private const UnixFileMode NewDirectory = NewFile | UnixFileMode.UserExecute | UnixFileMode.GroupExecute;

    /// <summary>A file that only this user can read, and that has no name where the system allows that.</summary>
    public static FileStream Temporary()
    {
        var path = Path.GetTempFileName();
        var file = new FileStream(
            path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, 64 << 10, FileOptions.DeleteOnClose);
        Patiently.Delete(path);
        return file;
    }

    /// <summary>Creates or empties a file for writing, without a buffer.</summary>
    public static FileStream Create(string path)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.Create,
            Access = FileAccess.Write,
            Share = FileShare.None,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = NewFile;
        }

        return Patiently.Open(() => new FileStream(path, options));
    }

    /// <summary>Creates a file for reading and writing. It is closed to others while it is still empty.</summary>
    public static SafeFileHandle CreateHandle(
        string path, FileMode mode, FileShare share, FileOptions options = FileOptions.None)
    {
        var handle = Patiently.Open(() => File.OpenHandle(path, mode, FileAccess.ReadWrite, share, options));
        CloseToOthers(path);
        return handle;
    }

    /// <summary>Does nothing if the directory exists.</summary>
    public static void CreateDirectory(string path) => _ = OperatingSystem.IsWindows()
        ? Directory.CreateDirectory(path)
        : Directory.CreateDirectory(path, NewDirectory);

    /// <summary>If root has just created this file or directory in another user's directory, that user gets it. A node
    /// that was run as root once must still be able to write there as its usual user.</summary>
    public static void GiveToDirectorysOwner(string path)
    {
        if (OperatingSystem.IsWindows() || UnixFiles.CurrentUser != 0)
        {
            return;
        }

        path = Path.GetFullPath(path);
        using var created = UnixFiles.Open(null, path);
        if (created is not null && UnixFiles.StatusOf(Path.GetDirectoryName(path)!) is { Owner: not 0 } directory)
        {
            _ = UnixFiles.TrySetOwner(created, directory.Owner, directory.Group);
        }
    }

    /// <summary>
    /// Takes all rights away from other users. A refusal is no error: some file systems have no modes, and a file that
    /// this process may write through its group can belong to another user.
    /// </summary>
    public static void CloseToOthers(string path)
    {
        try
        {
            if (!OperatingSystem.IsWindows() && File.GetUnixFileMode(path) is var mode && (mode & Others) != 0)
            {
                File.SetUnixFileMode(path, mode & ~Others);
            }
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // The file stays usable as it is.
        }
    }

    /// <summary>
    /// Closes everything below a directory, such as the files of an earlier release. The directory itself keeps the
    /// mode that its owner gave it, and symbolic links are not followed.
    /// </summary>
    public static void CloseContentsToOthers(string directory)
    {
        var below = new EnumerationOptions
        {
            RecurseSubdirectories = true,
            IgnoreInaccessible = true,
            AttributesToSkip = FileAttributes.ReparsePoint,
        };
        foreach (var entry in Directory.EnumerateFileSystemEntries(directory, "*", below))
        {
            CloseToOthers(entry);
        }
    }
}
