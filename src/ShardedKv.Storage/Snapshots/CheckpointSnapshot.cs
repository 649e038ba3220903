using System.Security.Cryptography;
using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Snapshots;

/// <summary>A snapshot that consists of a RocksDB store's own files. They are hard links, so the snapshot takes disk
/// space only for the files that compactions replace while it exists.</summary>
internal sealed class CheckpointSnapshot : ISnapshotChunks
{
    /// <summary>Files that are so many times as large as their rows are mostly deleted data, which is not worth
    /// sending.</summary>
    private const int BloatMax = 2;

    private const long BloatIgnoredBytes = 1 << 20;

    private readonly RocksCheckpoint checkpoint;
    private readonly byte[][] headers;

    // Where each file's header is in the stream.
    private readonly long[] starts;

    private CheckpointSnapshot(RocksCheckpoint checkpoint, SnapshotId id, GroupId group, int chunkBytes)
    {
        this.checkpoint = checkpoint;
        headers = [.. checkpoint.Files.Select(CheckpointFileHeader.Of)];
        starts = new long[headers.Length];
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var bytes = 0L;
        for (var i = 0; i < headers.Length; i++)
        {
            starts[i] = bytes;
            bytes += CheckpointFileHeader.Bytes + checkpoint.Files[i].Bytes;
            hash.AppendData(headers[i]);
        }

        Manifest = new SnapshotManifest(
            id, group, checkpoint.Applied, chunkBytes, bytes, Convert.ToHexString(hash.GetHashAndReset()))
        {
            IsCheckpoint = true,
        };
    }

    public SnapshotManifest Manifest { get; }

    /// <summary>Whether a checkpoint of the store is possible, and no worse than a stream of its rows.</summary>
    public static bool Suits(ReplicaStore store) => store is { Engine: StoreEngine.RocksDb, Failure: null }
        && store.Sizes() is { } rows
        && store.Status.FileBytes <= (BloatMax * rows.Bytes) + BloatIgnoredBytes;

    /// <summary>Takes a checkpoint with all that was written so far, and verifies its files.</summary>
    /// <param name="path">Of the directory to create. It is deleted when this fails.</param>
    /// <exception cref="StoreException">The store or the disk refused.</exception>
    /// <exception cref="OperationCanceledException">Nobody waits for it any more.</exception>
    public static CheckpointSnapshot Create(
        ReplicaStore store, SnapshotId id, GroupId group, string path, int chunkBytes, CancellationToken stop)
    {
        try
        {
            PrivateFiles.CreateDirectory(Path.GetDirectoryName(path)!);
            try
            {
                return new CheckpointSnapshot(store.CreateCheckpoint(path, stop), id, group, chunkBytes);
            }
            catch
            {
                StorePaths.Delete(path);
                throw;
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw StoreException.OfDisk(path, failure);
        }
    }

    public byte[] Read(int chunk)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)chunk, (uint)Manifest.Chunks, nameof(chunk));
        var record = new byte[SnapshotChunk.HeaderBytes + Manifest.BytesOf(chunk)];
        var position = (long)chunk * Manifest.ChunkBytes;
        for (var rest = record.AsSpan(SnapshotChunk.HeaderBytes); !rest.IsEmpty;)
        {
            var read = ReadSome(position, rest);
            rest = rest[read..];
            position += read;
        }

        SnapshotChunk.Seal(chunk, record);
        return record;
    }

    public void Dispose() => StorePaths.Delete(checkpoint.Path);

    /// <summary>Reads the stream up to the end of one header or file.</summary>
    private int ReadSome(long position, Span<byte> buffer)
    {
        var found = Array.BinarySearch(starts, position);
        var number = found >= 0 ? found : ~found - 1;
        var (file, at) = (checkpoint.Files[number], position - starts[number]);
        if (at < CheckpointFileHeader.Bytes)
        {
            var part = headers[number].AsSpan((int)at, Math.Min(buffer.Length, CheckpointFileHeader.Bytes - (int)at));
            part.CopyTo(buffer);
            return part.Length;
        }

        at -= CheckpointFileHeader.Bytes;
        try
        {
            using var handle = File.OpenHandle(file.Path, share: FileShare.ReadWrite | FileShare.Delete);
            var read = RandomAccess.Read(handle, buffer[..(int)Math.Min(buffer.Length, file.Bytes - at)], at);
            return read > 0
                ? read
                : throw new StoreException(
                    StoreFailure.Corrupt, file.Path, $"The file has only {at} of {file.Bytes} bytes");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw StoreException.OfDisk(file.Path, failure);
        }
    }
}
