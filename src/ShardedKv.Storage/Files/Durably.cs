namespace ShardedKv.Storage.Files;

/// <summary>For tests: what <see cref="Durably"/> has done.</summary>
internal enum DurableStep
{
    FileSynced,
    Renamed,
    DirectorySynced,
}

/// <summary>File operations that a power cut does not undo once they have returned.</summary>
internal static class Durably
{
    /// <summary>Suffix of a file that is being written; one that is found was left by a crash and means nothing.</summary>
    public const string UnfinishedSuffix = ".tmp";

    /// <summary>For tests: each step once it is done, on the thread that did it.</summary>
    internal static event Action<DurableStep, string>? Done;

    /// <summary>After a crash the file holds the old bytes or the new, whole.</summary>
    public static void Replace(string path, ReadOnlySpan<byte> bytes)
    {
        var unfinished = path + UnfinishedSuffix;
        using (var file = PrivateFiles.Create(unfinished))
        {
            file.Write(bytes);
            file.SyncToDisk();
        }

        Done?.Invoke(DurableStep.FileSynced, unfinished);
        Move(unfinished, path);
    }

    /// <summary>Renames within one directory. The file's own bytes must be synced already.</summary>
    public static void Move(string from, string to)
    {
        Patiently.Move(from, to, overwrite: true);
        Done?.Invoke(DurableStep.Renamed, to);
        SyncDirectory(Path.GetDirectoryName(to)!);
    }

    /// <summary>The same for a directory, whose new name must be free.</summary>
    public static void MoveDirectory(string from, string to)
    {
        SyncDirectory(from);
        Patiently.MoveDirectory(from, to);
        Done?.Invoke(DurableStep.Renamed, to);
        SyncDirectory(Path.GetDirectoryName(to)!);
    }

    /// <summary>Creates what is missing of the path, each name synced in its parent.</summary>
    /// <remarks>
    /// Other users cannot enter the last directory of the path, if it is created here. The directories above it are
    /// created as usual, because they may come to hold other things.
    /// </remarks>
    /// <param name="isPrivate">The owner's group cannot enter the last directory either.</param>
    public static void CreateDirectory(string path, bool isPrivate = false) =>
        CreateDirectory(path, isPrivate ? CreateForOwner : PrivateFiles.CreateDirectory);

    private static void CreateForOwner(string path) => _ = OperatingSystem.IsWindows()
        ? WindowsFiles.CreatePrivateDirectory(path)
        : Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);

    private static void CreateDirectory(string path, Action<string> create)
    {
        if (Directory.Exists(path))
        {
            return;
        }

        var parent = Path.GetDirectoryName(path);
        if (parent is not null)
        {
            CreateDirectory(parent, static above => Directory.CreateDirectory(above));
        }

        create(path);
        if (parent is not null)
        {
            SyncDirectory(parent);
        }
    }

    public static void DeleteDirectory(string path)
    {
        Patiently.DeleteDirectory(path, recursive: true);
        SyncDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>Makes the directory's names durable.</summary>
    public static void SyncDirectory(string path)
    {
        DiskSync.OfDirectory(path);
        Done?.Invoke(DurableStep.DirectorySynced, path);
    }
}
