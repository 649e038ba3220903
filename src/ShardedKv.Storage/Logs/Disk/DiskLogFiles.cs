using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Logs.Disk;

/// <summary>A directory of the file system.</summary>
internal sealed class DiskLogFiles(string directory) : ILogFiles
{
    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;

    private readonly DeletedFiles deleted = new(TimeSpan.FromSeconds(1));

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

    public ILogFile Open(string name, bool writable) => new DiskLogFile(
        File.OpenHandle(PathOf(name), FileMode.Open, writable ? FileAccess.ReadWrite : FileAccess.Read, Shared));

    public void Rename(string from, string to) => File.Move(PathOf(from), PathOf(to), overwrite: true);

    public void Delete(string name) => File.Delete(PathOf(name));

    public void DeleteInBackground(string name)
    {
        var file = TryOpen(name);
        try
        {
            Delete(name);
        }
        finally
        {
            if (file is not null)
            {
                deleted.Add(file);
            }
        }
    }

    public void FreeSpace() => deleted.CloseAll();

    public void SyncDirectory() => Durably.SyncDirectory(directory);

    /// <returns>Null if it cannot be opened, or if the system may keep the name of an open file.</returns>
    private ILogFile? TryOpen(string name)
    {
        try
        {
            return OperatingSystem.IsWindows() ? null : Open(name, writable: false);
        }
        catch (IOException)
        {
            return null;
        }
    }
}
