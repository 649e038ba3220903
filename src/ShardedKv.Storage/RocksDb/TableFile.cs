using System.Buffers;
using System.Runtime.CompilerServices;
using ShardedKv.Engine.Store;
using ShardedKv.Storage.Files;
using static ShardedKv.Storage.RocksDb.RocksNative;

namespace ShardedKv.Storage.RocksDb;

/// <summary>Writes one table file for a database to ingest. Keys come in ascending order. One caller.</summary>
internal sealed class TableFile : IDisposable
{
    private readonly RocksDatabase database;
    private readonly nint writer;
    private byte[] keyBuffer = new byte[256];
    private byte[] valueBuffer = [];
    private bool isFinished;

    /// <param name="isOfFlush">The file is tuned for the top level, where every read looks into it.</param>
    public TableFile(RocksDatabase database, string path, bool isOfFlush)
    {
        using var call = database.EnterToWrite();
        var options = isOfFlush ? call.Connection.FlushOptions : call.Connection.BulkOptions(database.Path);
        (this.database, Path) = (database, path);

        // After a crash this name may be a second link to a file of the database, which must not be written over.
        Unlink(path);
        var (fileOptions, error) = (rocksdb_envoptions_create(), nint.Zero);
        writer = rocksdb_sstfilewriter_create(fileOptions, options);
        rocksdb_envoptions_destroy(fileOptions);
        rocksdb_sstfilewriter_open(writer, path, ref error);
        if (error != 0)
        {
            Dispose();
            database.Check(error);
        }

        PrivateFiles.CloseToOthers(path);
    }

    public string Path { get; }

    /// <summary>The keys and values so far, before compression.</summary>
    public long Bytes { get; private set; }

    /// <summary>Deletes a name that may be a second link to an open file of the database.</summary>
    /// <remarks>Windows may keep a deleted name until the file is closed, and Wine even lets it be opened again. A
    /// rename frees the name at once. If a crash leaves the new one, RocksDB deletes it because of its ending.
    /// </remarks>
    public static void Unlink(string path)
    {
        if (OperatingSystem.IsWindows() && File.Exists(path))
        {
            var trash = $"{System.IO.Path.GetDirectoryName(path)}/link-{Random.Shared.NextInt64():x}.trash";
            Patiently.Move(path, trash, overwrite: false);
            path = trash;
        }

        Patiently.Delete(path);
    }

    public void PutState(RocksState state) => Put(KeySpace.State, [], state.Encode());

    /// <param name="space"><see cref="KeySpace.Rows"/>, or <see cref="KeySpace.Large"/> for a large value.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void PutValue(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var bytesMax = RocksRows.BytesMax(value.Length);
        if (valueBuffer.Length < bytesMax)
        {
            ArrayPool<byte>.Shared.Return(valueBuffer);
            valueBuffer = ArrayPool<byte>.Shared.Rent(bytesMax);
        }

        if (space == KeySpace.Rows)
        {
            Put(space, key, RocksRows.Write(key, value, valueBuffer));
        }
        else
        {
            StoredRow.Write(key, value, valueBuffer);
            Put(space, key, valueBuffer.AsSpan(0, value.Length + StoredRow.ChecksumBytes));
        }
    }

    public void Delete(KeySpace space, ReadOnlySpan<byte> key)
    {
        var error = nint.Zero;
        rocksdb_sstfilewriter_delete(writer, Stored(space, key), (nuint)key.Length + 1, ref error);
        database.Check(error);
        Bytes += key.Length + 1;
    }

    /// <summary>Deletes the range in older files only. Ranges may come in any order.</summary>
    public void DeleteRange(KeySpace space, StoreRange range)
    {
        var (first, end, error) = (RocksRows.Key(space, range.First), RocksRows.Key(space, range.End), nint.Zero);
        rocksdb_sstfilewriter_delete_range(writer, first, (nuint)first.Length, end, (nuint)end.Length, ref error);
        database.Check(error);
        Bytes += first.Length + end.Length;
    }

    /// <summary>Syncs and closes the file, which must not be empty.</summary>
    public void Finish()
    {
        var error = nint.Zero;
        rocksdb_sstfilewriter_finish(writer, ref error);
        database.Check(error);
        isFinished = true;
    }

    /// <summary>Deletes a file that is not finished.</summary>
    public void Dispose()
    {
        rocksdb_sstfilewriter_destroy(writer);
        ArrayPool<byte>.Shared.Return(valueBuffer);
        valueBuffer = [];
        if (!isFinished)
        {
            Patiently.Delete(Path);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Put(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        var error = nint.Zero;
        rocksdb_sstfilewriter_put(
            writer, Stored(space, key), (nuint)key.Length + 1, stored, (nuint)stored.Length, ref error);
        database.Check(error);
        Bytes += key.Length + 1 + stored.Length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ReadOnlySpan<byte> Stored(KeySpace space, ReadOnlySpan<byte> key)
    {
        keyBuffer = key.Length < keyBuffer.Length ? keyBuffer : new byte[2 * key.Length];
        keyBuffer[0] = (byte)space;
        key.CopyTo(keyBuffer.AsSpan(1));
        return keyBuffer;
    }
}
