using ShardedKv.Storage.Files;

namespace ShardedKv.Backups.Targets;

/// <summary>Keeps restore points in a directory.</summary>
/// <param name="root">A full path.</param>
internal sealed class DirectoryTarget(string root) : IBackupTarget
{
    public string Address => root;

    public IEnumerable<TargetFile> List(string folder, CancellationToken cancellation)
    {
        foreach (var entry in Guarded(() => EntriesOf(folder)))
        {
            cancellation.ThrowIfCancellationRequested();
            foreach (var file in entry.Name.EndsWith('/') ? List(entry.Name, cancellation) : [entry])
            {
                yield return file;
            }
        }
    }

    public bool Read(string name, long offset, Memory<byte> buffer, CancellationToken cancellation) => Guarded(() =>
    {
        try
        {
            using var file = new FileStream(
                PathOf(name), FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, bufferSize: 0);
            file.Position = offset;
            return file.ReadAtLeast(buffer.Span, buffer.Length, throwOnEndOfStream: false) == buffer.Length;
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
    });

    public IBackupUpload Create(string name, CancellationToken cancellation) => Guarded(() =>
    {
        var path = PathOf(name);
        var missing = new Stack<string>();
        for (var folder = Path.GetDirectoryName(path); folder is not null && !Directory.Exists(folder);)
        {
            missing.Push(folder);
            folder = Path.GetDirectoryName(folder);
        }

        Durably.CreateDirectory(Path.GetDirectoryName(path)!);
        var file = PrivateFiles.Create(path + Durably.UnfinishedSuffix);
        foreach (var created in missing.Append(file.Name))
        {
            PrivateFiles.GiveToDirectorysOwner(created);
        }

        return new Upload(this, path, file);
    });

    public void Delete(IEnumerable<string> names, CancellationToken cancellation)
    {
        foreach (var name in names)
        {
            cancellation.ThrowIfCancellationRequested();
            Guarded(() => Delete(name));
        }
    }

    public void Dispose()
    {
    }

    private string PathOf(string name) => Path.GetFullPath(name, root);

    private bool Delete(string name)
    {
        try
        {
            var path = PathOf(name);
            var folder = Path.GetDirectoryName(path)!;
            Patiently.Delete(path);

            // Only the folders of single points go. Others may be about to get a file from another machine.
            if (name.AsSpan().Count('/') > 2 && !Directory.EnumerateFileSystemEntries(folder).Any())
            {
                Patiently.DeleteDirectory(folder);
            }

            return true;
        }
        catch (DirectoryNotFoundException)
        {
            return false;
        }
    }

    /// <returns>The names of folders end with a slash. A file that is deleted meanwhile is left out.</returns>
    private List<TargetFile> EntriesOf(string folder)
    {
        try
        {
            return
            [
                .. new DirectoryInfo(PathOf(folder)).EnumerateFileSystemInfos()
                    .Select(entry => entry is FileInfo file
                        ? new TargetFile(folder + file.Name, SizeOf(file))
                        : new TargetFile($"{folder}{entry.Name}/", 0))
                    .Where(entry => entry.Bytes >= 0),
            ];
        }
        catch (DirectoryNotFoundException)
        {
            return File.Exists(root) ? throw new IOException("It is a file, not a directory.") : [];
        }
    }

    private static long SizeOf(FileInfo file)
    {
        try
        {
            return file.Length;
        }
        catch (FileNotFoundException)
        {
            return -1;
        }
    }

    private T Guarded<T>(Func<T> work)
    {
        try
        {
            return work();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw FailureOf(failure);
        }
    }

    private BackupTargetException FailureOf(Exception cause) =>
        new($"{root} cannot be used: {FileFailures.ReasonOf(cause)}", cause);

    private sealed class Upload(DirectoryTarget target, string path, FileStream file) : IBackupUpload
    {
        /// <summary>If the stores share the disk, one large sync would hold up theirs.</summary>
        private const int UnsyncedBytesMax = 8 << 20;

        private int _unsynced;

        public void Write(ReadOnlySpan<byte> bytes)
        {
            try
            {
                file.Write(bytes);
                _unsynced += bytes.Length;
                if (_unsynced >= UnsyncedBytesMax)
                {
                    _unsynced = 0;
                    file.SyncToDisk();
                }
            }
            catch (IOException failure)
            {
                throw target.FailureOf(failure);
            }
        }

        public void Commit() => target.Guarded(() =>
        {
            file.SyncToDisk();
            file.Dispose();
            Durably.Move(file.Name, path);
            return true;
        });

        public void Dispose()
        {
            try
            {
                file.Dispose();
                Patiently.Delete(file.Name);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                // No manifest names the file, so it is deleted with the expired points.
            }
        }
    }
}
