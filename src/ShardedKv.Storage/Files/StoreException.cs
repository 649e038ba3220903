namespace ShardedKv.Storage;

/// <summary>Names the failure and the file.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StoreException : Exception
{
    public StoreException(StoreFailure failure, string path, string detail, Exception? inner = null)
        : base($"{detail} (store '{path}', {failure})", inner)
    {
        Failure = failure;
        Path = path;
    }

    /// <summary>The only remedy is a new copy of the store, because the damage that was found may not be all.
    /// </summary>
    internal static StoreException Damaged(string path, string detail) => new(
        StoreFailure.Corrupt, path,
        $"{detail}: the file is damaged on disk. If the group has other replicas, a running node fetches a new copy "
        + "from them by itself; only a stopped node needs 'skv repair'");

    /// <param name="refused">An <see cref="IOException"/> or an <see cref="UnauthorizedAccessException"/>.</param>
    internal static StoreException OfDisk(string path, Exception refused) => new(
        Files.FullDisk.IsMeantBy(refused) ? StoreFailure.DiskFull
        : refused is IOException ? StoreFailure.InputOutput
        : StoreFailure.Inaccessible,
        path, refused.Message, refused);

    public StoreFailure Failure { get; }

    /// <summary>Whether the disk had no room. The same work can succeed once it has.</summary>
    public bool IsDiskFull => Failure == StoreFailure.DiskFull;

    public string Path { get; }
}
