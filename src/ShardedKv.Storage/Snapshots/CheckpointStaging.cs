using System.Security.Cryptography;
using ShardedKv.Core.Wire;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Snapshots;

/// <summary>Writes the files of a <see cref="CheckpointSnapshot"/> into a new store's directory, and compares each
/// with the checksum that RocksDB first wrote it with. One caller at a time.</summary>
/// <remarks>The directory has another name until <see cref="Finish"/>, so a store is never half made.</remarks>
internal sealed class CheckpointStaging : ISnapshotStaging
{
    private readonly SnapshotManifest manifest;
    private readonly string path;
    private readonly string unfinished;
    private readonly StoreMemory memory;
    private readonly IncrementalHash hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly byte[] header = new byte[CheckpointFileHeader.Bytes];
    private int headerBytes;
    private int next;

    // The file that is being written, and what it has got so far.
    private FileStream? stream;
    private DataFile expected;
    private DataFile written;

    /// <param name="path">Of the store to be, in a directory that exists.</param>
    /// <exception cref="StoreException">The disk refused.</exception>
    public CheckpointStaging(SnapshotManifest manifest, string path, OrderedStoreOptions options)
    {
        (this.manifest, this.path, unfinished) = (manifest, path, path + Durably.UnfinishedSuffix);
        memory = options.Memory ?? StoreMemory.OfOneStore();
        OnDisk(() =>
        {
            StorePaths.Delete(unfinished);
            PrivateFiles.CreateDirectory(unfinished);
        });
    }

    public bool TryAdd(ReadOnlyMemory<byte> record)
    {
        Invariant.Holds(next < manifest.Chunks, "a complete snapshot accepts no more chunks");
        if (!SnapshotChunk.TryOpen(next, record, out var body) || body.Length != manifest.BytesOf(next))
        {
            return false;
        }

        OnDisk(() => Add(body.Span));
        next++;
        return true;
    }

    public void Finish()
    {
        Invariant.Holds(next == manifest.Chunks, "only a complete snapshot becomes a store");
        OnDisk(() =>
        {
            if (headerBytes > 0 || Convert.ToHexString(hash.GetHashAndReset()) != manifest.Hash
                || RocksCheckpoint.Read(unfinished, memory).Applied != manifest.Position)
            {
                throw new StoreException(
                    StoreFailure.Corrupt, path, $"The chunks of {manifest.Id} do not match its manifest");
            }

            Durably.MoveDirectory(unfinished, path);
        });
    }

    public void Dispose()
    {
        hash.Dispose();
        stream?.Dispose();
        if (Directory.Exists(unfinished))
        {
            StorePaths.Delete(unfinished);
        }
    }

    private void Add(ReadOnlySpan<byte> body)
    {
        while (!body.IsEmpty)
        {
            body = body[(stream is null ? AddToHeader(body) : AddToFile(stream, body))..];
            if (stream is not null && written.Bytes == expected.Bytes)
            {
                EndFile(stream);
            }
        }
    }

    /// <returns>How many bytes it has taken.</returns>
    private int AddToHeader(ReadOnlySpan<byte> body)
    {
        var part = body[..Math.Min(body.Length, header.Length - headerBytes)];
        part.CopyTo(header.AsSpan(headerBytes));
        headerBytes += part.Length;
        if (headerBytes == header.Length)
        {
            hash.AppendData(header);
            expected = CheckpointFileHeader.Read(header, unfinished);
            written = new DataFile(expected.Path, 0, 0);
            stream = PrivateFiles.Create(expected.Path);
        }

        return part.Length;
    }

    /// <returns>How many bytes it has taken.</returns>
    private int AddToFile(FileStream file, ReadOnlySpan<byte> body)
    {
        var part = body[..(int)Math.Min(body.Length, expected.Bytes - written.Bytes)];
        file.Write(part);
        written = new DataFile(written.Path, written.Bytes + part.Length, Crc32C.Continue(written.Checksum, part));
        return part.Length;
    }

    private void EndFile(FileStream file)
    {
        if (written != expected)
        {
            throw new StoreException(
                StoreFailure.Corrupt, path,
                $"The file {Path.GetFileName(expected.Path)} of {manifest.Id} fails its checksum");
        }

        file.SyncToDisk();
        file.Dispose();
        (stream, headerBytes) = (null, 0);
    }

    private void OnDisk(Action work)
    {
        try
        {
            work();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw StoreException.OfDisk(path, failure);
        }
    }
}
