namespace ShardedKv.Storage.Logs.Disk;

/// <summary>The directory of a log. Failures are IOExceptions. The second implementation is the tests', which fails and crashes at every
/// step.</summary>
internal interface ILogFiles
{
    string PathOf(string name);

    IReadOnlyList<string> Names();

    /// <summary>A new file of so many zero bytes, for which the disk has room.</summary>
    ILogFile Create(string name, long bytes);

    /// <exception cref="FileNotFoundException">It is not there.</exception>
    ILogFile Open(string name, bool writable);

    /// <summary>Replaces what has the new name.</summary>
    void Rename(string from, string to);

    void Delete(string name);

    /// <summary>Removes the name at once, but may take a few seconds to free the file's space.</summary>
    void DeleteInBackground(string name) => Delete(name);

    /// <summary>Frees the space of all deleted files now.</summary>
    void FreeSpace()
    {
    }

    /// <summary>What was created, renamed and deleted survives a power cut once this has returned.</summary>
    void SyncDirectory();
}
