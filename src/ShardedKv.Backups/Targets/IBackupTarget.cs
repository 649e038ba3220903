namespace ShardedKv.Backups.Targets;

/// <summary>Where restore points are kept: files with names like <c>a/b/c</c>, each written whole.</summary>
/// <remarks>The methods block, may be called from several threads, and throw <see cref="BackupTargetException"/>.
/// </remarks>
internal interface IBackupTarget : IDisposable
{
    /// <summary>For messages. It has no secret.</summary>
    string Address { get; }

    /// <param name="folder">Ends with a slash.</param>
    /// <returns>All files below it, lazily and in no particular order.</returns>
    IEnumerable<TargetFile> List(string folder, CancellationToken cancellation);

    /// <returns>False if there is no such file, or if it is too short to fill the buffer.</returns>
    bool Read(string name, long offset, Memory<byte> buffer, CancellationToken cancellation);

    IBackupUpload Create(string name, CancellationToken cancellation);

    /// <summary>A missing file is no error. If it fails, any of the files may be gone.</summary>
    void Delete(IEnumerable<string> names, CancellationToken cancellation);
}

internal readonly record struct TargetFile(string Name, long Bytes);

/// <summary>A file that is being written. If it is disposed before <see cref="Commit"/>, nothing is left.</summary>
internal interface IBackupUpload : IDisposable
{
    void Write(ReadOnlySpan<byte> bytes);

    /// <summary>Makes the whole file durable and visible, in place of any that has its name.</summary>
    void Commit();
}
