using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Logs.Disk;

/// <summary>Implements <see cref="ILogFiles"/> with a real directory.</summary>
internal sealed class DiskLogFiles(string directory) : ILogFiles
{
    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;

    private readonly DeletedFiles deleted = new(TimeSpan.FromMilliseconds(10));

    public string PathOf(string name) => Path.Combine(directory, name);

    public IReadOnlyList<string> Names() =>
        [.. Directory.GetFiles(directory).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal)];

    public ILogFile Create(string name, long bytes)
    {
        FreeSpace();
        var file = new DiskLogFile(PrivateFiles.CreateHandle(PathOf(name), FileMode.CreateNew, Shared));
        try
        {
            file.SetLength(bytes);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    public ILogFile Open(string name, bool writable) => OpenFile(name, writable);

    public void Rename(string from, string to) => Patiently.Move(PathOf(from), PathOf(to), overwrite: true);

    public void Delete(string name) => Patiently.Delete(PathOf(name));

    public void DeleteInBackground(string name)
    {
        var file = TryOpen(name);
        try
        {
            Delete(name);
        }
        catch
        {
            file?.Dispose();
            throw;
        }

        // A file that has another name, such as in a copy made of hard links, must not be shortened.
        if (file is { IsUnlinked: true })
        {
            deleted.Add(file);
        }
        else
        {
            file?.Dispose();
        }
    }

    public void FreeSpace() => deleted.CloseAll();

    public void SyncDirectory() => Durably.SyncDirectory(directory);

    private DiskLogFile OpenFile(string name, bool writable) => new(Patiently.Open(() =>
        File.OpenHandle(PathOf(name), FileMode.Open, writable ? FileAccess.ReadWrite : FileAccess.Read, Shared)));

    /// <returns>Null if the file cannot be opened, or on a system that does not support
    /// <see cref="DiskLogFile.IsUnlinked"/>.</returns>
    private DiskLogFile? TryOpen(string name)
    {
        try
        {
            return OperatingSystem.IsLinux() ? OpenFile(name, writable: true) : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
