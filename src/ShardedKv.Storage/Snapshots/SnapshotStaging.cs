using System.Security.Cryptography;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Snapshots;

/// <summary>Builds a new store's file from a snapshot's chunks, in their order, beside the store that is in use. One caller.</summary>
internal sealed class SnapshotStaging : IDisposable, ISnapshotStaging
{
    private readonly SnapshotManifest manifest;
    private readonly string path;
    private readonly StoreBulkLoad load;
    private readonly SnapshotRows rows;
    private readonly IncrementalHash hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    /// <param name="path">Of the store's file; there once <see cref="Finish"/> has returned.</param>
    /// <exception cref="StoreException">The disk refused.</exception>
    public SnapshotStaging(SnapshotManifest manifest, string path)
        : this(manifest, path, mayUpgrade: true)
    {
    }

    /// <inheritdoc cref="SnapshotStaging(SnapshotManifest, string)"/>
    /// <param name="mayUpgrade">As <see cref="OrderedStoreOptions.MayUpgrade"/>.</param>
    public SnapshotStaging(SnapshotManifest manifest, string path, bool mayUpgrade)
        : this(manifest, path, new OrderedStoreOptions { MayUpgrade = () => mayUpgrade })
    {
    }

    /// <inheritdoc cref="SnapshotStaging(SnapshotManifest, string)"/>
    /// <param name="options">Say which engine and format the store gets.</param>
    internal SnapshotStaging(SnapshotManifest manifest, string path, OrderedStoreOptions options)
    {
        this.manifest = manifest;
        this.path = path;
        load = StoreBulkLoad.Create(path, options);
        rows = new SnapshotRows(path);
    }

    /// <summary>The chunk that is taken next.</summary>
    public int Next { get; private set; }

    public bool IsWhole => Next == manifest.Chunks;

    /// <param name="record">Of chunk <see cref="Next"/>.</param>
    /// <returns>False when it fails its checksum; nothing is changed, and it may be fetched again.</returns>
    /// <exception cref="StoreException">The disk refused, or what was sealed is no snapshot.</exception>
    public bool TryAdd(ReadOnlyMemory<byte> record)
    {
        Invariant.Holds(!IsWhole, "a complete snapshot accepts no more chunks");
        if (!SnapshotChunk.TryOpen(Next, record, out var body) || body.Length != manifest.BytesOf(Next))
        {
            return false;
        }

        hash.AppendData(body.Span);
        try
        {
            rows.Read(body.Span, load.Add);
        }
        catch (ArgumentException disorder)
        {
            throw new StoreException(StoreFailure.Corrupt, path, $"Chunk {Next} of {manifest.Id}: {disorder.Message}", disorder);
        }

        Next++;
        return true;
    }

    /// <summary>Checks the whole and makes the store durable at the snapshot's position.</summary>
    /// <exception cref="StoreException"><see cref="StoreFailure.Corrupt"/>: the chunks are not what the manifest is of. Or the disk
    /// refused.</exception>
    public void Finish()
    {
        Invariant.Holds(IsWhole, "only a complete snapshot becomes a store");
        if (Convert.ToHexString(hash.GetHashAndReset()) != manifest.Hash || !rows.IsBetweenRows)
        {
            throw new StoreException(
                StoreFailure.Corrupt, path, $"The chunks of {manifest.Id} do not match its manifest");
        }

        load.Finish(manifest.Position);
    }

    /// <summary>What is not finished is deleted.</summary>
    public void Dispose()
    {
        hash.Dispose();
        load.Dispose();
    }
}
