using System.Buffers;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Sqlite;

/// <summary>Puts and deletes rows through one connection, with their checksums and what the sample holds of them.</summary>
internal sealed class RowWriter(SqliteConnection connection)
{
    private readonly SqliteStatement put = connection.Prepare("INSERT OR REPLACE INTO kv(key, value) VALUES(?1, ?2)");
    private readonly SqliteStatement delete = connection.Prepare("DELETE FROM kv WHERE key = ?1");
    private readonly SqliteStatement putSample = connection.Prepare(SizeSample.Put);
    private readonly SqliteStatement deleteSample = connection.Prepare(SizeSample.Delete);

    /// <summary>Null: the file has no table for them, and they go into <c>kv</c>.</summary>
    public LargeValues? Large { get; set; }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Large?.Remove(key);
        Add(key, value);
    }

    /// <summary>Of a key that the file does not have.</summary>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var length = value.Length + StoredRow.ChecksumBytes;
        var buffer = ArrayPool<byte>.Shared.Rent(length);
        try
        {
            StoredRow.Write(key, value, buffer);
            var stored = buffer.AsSpan(0, length);
            put.Bind(1, key);
            _ = Large is not null && LargeValues.Takes(key.Length, length) ? put.Bind(2, Large.Add(stored)) : put.Bind(2, stored);
            put.Run();
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        if (SizeSample.Takes(key))
        {
            putSample.Bind(1, key).Bind(2, key.Length + value.Length).Run();
        }
    }

    public void Delete(ReadOnlySpan<byte> key)
    {
        Large?.Remove(key);
        delete.Bind(1, key).Run();
        if (SizeSample.Takes(key))
        {
            deleteSample.Bind(1, key).Run();
        }
    }
}
