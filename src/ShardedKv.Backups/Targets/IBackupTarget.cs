namespace ShardedKv.Backups;

/// <summary>Where restore points are kept: files with names like <c>a/b/c</c>, each written once.</summary>
/// <remarks>The methods block, may be called from several threads, and throw <see cref="BackupTargetException"/>.
/// </remarks>
internal interface IBackupTarget : IDisposable
{
    /// <summary>For messages. It has no secret.</summary>
    string Address { get; }

    /// <param name="folder">Ends with a slash.</param>
    /// <returns>The names of all files below it, lazily and in ordinal order.</returns>
    IEnumerable<string> List(string folder, CancellationToken cancellation);

    /// <returns>Null if there is no such file.</returns>
    long? SizeOf(string name, CancellationToken cancellation);

    /// <returns>False if there is no such file, or if it is too short to fill the buffer.</returns>
    bool Read(string name, long offset, Memory<byte> buffer, CancellationToken cancellation);

    IBackupUpload Create(string name, CancellationToken cancellation);

    /// <summary>A missing file is no error.</summary>
    void Delete(string name, CancellationToken cancellation);
}

/// <summary>A file that is being written. If it is disposed before <see cref="Commit"/>, nothing is left.</summary>
internal interface IBackupUpload : IDisposable
{
    void Write(ReadOnlySpan<byte> bytes);

    /// <summary>Makes the whole file durable and visible.</summary>
    void Commit();
}
