namespace ShardedKv.Storage.Files;

/// <summary>Names the failure and the file.</summary>
internal sealed class StoreException : Exception
{
    public StoreException(StoreFailure failure, string path, string detail, Exception? inner = null)
        : base($"{detail} (store '{path}', {failure})", inner)
    {
        Failure = failure;
        Path = path;
    }

    /// <summary>The message gives no advice, because the remedy depends on whether the group has other replicas. The
    /// node and <c>skv repair</c> add their own.</summary>
    internal static StoreException Damaged(string path, string detail) =>
        new(StoreFailure.Corrupt, path, $"The store is damaged on disk. {detail}");

    /// <param name="refused">An <see cref="IOException"/> or an <see cref="UnauthorizedAccessException"/>.</param>
    internal static StoreException OfDisk(string path, Exception refused) => new(
        Storage.Files.FullDisk.IsMeantBy(refused) ? StoreFailure.DiskFull
        : refused is IOException ? StoreFailure.InputOutput
        : StoreFailure.Inaccessible,
        path, refused.Message, refused);

    public StoreFailure Failure { get; }

    /// <summary>Whether the disk had no room. The same work can succeed once it has.</summary>
    public bool IsDiskFull => Failure == StoreFailure.DiskFull;

    public string Path { get; }

    /// <summary>Whether RocksDB could not create a hard link, for another reason than a full disk.</summary>
    internal bool IsRefusedLink { get; set; }

    /// <summary>Whether Windows refused RocksDB a file that exists, as it does while another program holds it.
    /// </summary>
    internal bool MayBeHeldFile { get; set; }
}
