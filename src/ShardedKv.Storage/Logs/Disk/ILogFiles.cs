namespace ShardedKv.Storage.Logs.Disk;

/// <summary>
/// The directory that holds a log's files. Its methods report failures as <see cref="IOException"/>. The interface
/// exists so that tests can inject a failure or a crash at every step.
/// </summary>
internal interface ILogFiles
{
    string PathOf(string name);

    IReadOnlyList<string> Names();

    /// <summary>Creates a file of <paramref name="bytes"/> zeros, and reserves disk space for them.</summary>
    ILogFile Create(string name, long bytes);

    /// <exception cref="FileNotFoundException">The file does not exist.</exception>
    ILogFile Open(string name, bool writable);

    /// <summary>Renames a file, and replaces any file that already has the new name.</summary>
    void Rename(string from, string to);

    void Delete(string name);

    /// <summary>Removes the name at once, but may take a few seconds to free the file's space.</summary>
    void DeleteInBackground(string name) => Delete(name);

    /// <summary>Frees the space of all deleted files now.</summary>
    void FreeSpace()
    {
    }

    /// <summary>
    /// Flushes the directory, so that all earlier creations, renames and deletions survive a power failure.
    /// </summary>
    void SyncDirectory();
}
