using System.Text.RegularExpressions;
using ShardedKv.Storage.Files;

namespace ShardedKv.Cli.Files;

/// <summary>Writes to a path that the user has named. A regular file is replaced in one step, once the new content is
/// complete, and keeps its mode and owner. Symbolic links are followed. Pipes and devices are written to.</summary>
internal static partial class OutputFile
{
    /// <summary>The longest chain of symbolic links that is followed, as on Linux.</summary>
    private const int LinksMax = 40;

    /// <param name="fill">Writes the content. If it fails, a regular file stays as it was.</param>
    /// <exception cref="IOException">The path cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">The path may not be written.</exception>
    public static async Task WriteAsync(string path, Func<Stream, Task> fill, CancellationToken cancellation)
    {
        if (RegularTarget(path) is { } regular)
        {
            await ReplaceAsync(regular, fill).ConfigureAwait(false);
            return;
        }

        // Opening a named pipe blocks until it has a reader, and cannot be cancelled.
        await using var stream = await Task.Run(() => OpenInPlace(FollowLinks(path)), cancellation)
            .WaitAsync(cancellation).ConfigureAwait(false);
        await fill(stream).ConfigureAwait(false);
    }

    /// <returns>The regular file that the path leads to, which need not exist; null for a pipe or a device.</returns>
    /// <exception cref="IOException">The path names a directory, or leads nowhere.</exception>
    public static string? RegularTarget(string path)
    {
        if (Path.GetFileName(path) is "" || Directory.Exists(path))
        {
            throw new IOException("The path must name a file, not a directory.");
        }

        var target = FollowLinks(path);
        return IsReplaceable(target) ? target : null;
    }

    /// <summary>Creates the file that is to replace <paramref name="target"/>, for this process alone.</summary>
    public static FileStream Begin(string unfinished, string target)
    {
        if (OperatingSystem.IsWindows() && File.Exists(target))
        {
            return WindowsFiles.CreateLike(unfinished, target);
        }

        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            Share = FileShare.None,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows() && File.Exists(target))
        {
            // The old file may be secret, so nobody else can open the new one before it has the same mode.
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        return new FileStream(unfinished, options);
    }

    /// <summary>Closes the file, and puts it in the place of <paramref name="target"/>.</summary>
    public static void Complete(FileStream file, string target)
    {
        if (!OperatingSystem.IsWindows() && UnixFiles.StatusOf(target) is { } old)
        {
            UnixFiles.CopyAccess(old, file.SafeFileHandle);
        }

        file.SyncToDisk();
        file.Dispose();
        Patiently.Move(file.Name, target, overwrite: true);
    }

    /// <returns>The absolute path at the end of the links, which need not exist.</returns>
    private static string FollowLinks(string path)
    {
        for (var links = 0; links <= LinksMax; links++)
        {
            // The system resolves the directory: ".." after a link is not the parent that the text suggests.
            var parent = Path.GetDirectoryName(path) is { Length: > 0 } named ? named : ".";
            var directory = OperatingSystem.IsWindows() ? Path.GetFullPath(parent) : UnixFiles.RealPath(parent);
            path = Path.Combine(directory, Path.GetFileName(path));
            if (Descriptor().IsMatch(path) || new FileInfo(path).LinkTarget is not { } next)
            {
                return path;
            }

            path = Path.Combine(directory, next);
        }

        throw new IOException("There are too many levels of symbolic links.");
    }

    private static bool IsReplaceable(string target) => OperatingSystem.IsWindows()
        ? !Path.GetFullPath(target).StartsWith(@"\\.\", StringComparison.Ordinal)
        : !Descriptor().IsMatch(target) && UnixFiles.StatusOf(target) is null or { IsRegularFile: true };

    private static Stream OpenInPlace(string target)
    {
        if (target == $"/proc/{Environment.ProcessId}/fd/1" || target == "/dev/fd/1")
        {
            return Console.OpenStandardOutput();
        }

        var stream = new FileStream(target, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        if (!OperatingSystem.IsWindows() && UnixFiles.StatusOf(target) is { IsRegularFile: true })
        {
            // A file that the shell has opened for this process: what has been written to it stays.
            stream.Seek(0, SeekOrigin.End);
        }

        return stream;
    }

    private static async Task ReplaceAsync(string target, Func<Stream, Task> fill)
    {
        var unfinished = Path.Combine(Path.GetDirectoryName(target)!, $".skv-{Guid.NewGuid():n}.unfinished");
        try
        {
            await using var file = Begin(unfinished, target);
            await fill(file).ConfigureAwait(false);
            Complete(file, target);
        }
        finally
        {
            if (File.Exists(unfinished))
            {
                Patiently.Delete(unfinished);
            }
        }
    }

    /// <summary>Where /dev/stdout and a shell's <c>&gt;(command)</c> lead: to an open file, not to its name.</summary>
    [GeneratedRegex(@"^/(proc/\d+(/task/\d+)?|dev)/fd/\d+$")]
    private static partial Regex Descriptor();
}
