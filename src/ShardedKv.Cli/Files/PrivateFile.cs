using System.Text;
using ShardedKv.Storage.Files;

namespace ShardedKv.Cli.Files;

/// <summary>Writes files that only their owner can read, from the moment that they exist.</summary>
internal static class PrivateFile
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Replaces the file in one step, so that a reader never sees a part of it.</summary>
    public static void Write(string path, string text)
    {
        var temporary = $"{path}.{Guid.NewGuid():n}.new";
        var file = Open(temporary, FileMode.CreateNew);
        try
        {
            using (file)
            {
                file.Write(Encoding.UTF8.GetBytes(text));
                file.SyncToDisk();
            }

            Patiently.Move(temporary, path, overwrite: true);
        }
        finally
        {
            Patiently.Delete(temporary);
        }
    }

    /// <summary>Opens the file for this process alone, and creates its directory if necessary.</summary>
    public static FileStream Open(string path, FileMode mode)
    {
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.Write, Share = FileShare.None };
        var directory = Path.GetDirectoryName(Path.GetFullPath(path))!;
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(directory);
            return WindowsFiles.OpenPrivate(path, mode);
        }

        Directory.CreateDirectory(directory, OwnerOnly | UnixFileMode.UserExecute);
        options.UnixCreateMode = OwnerOnly;
        return new FileStream(path, options);
    }
}
