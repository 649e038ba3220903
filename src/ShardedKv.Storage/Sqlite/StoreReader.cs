using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using SQLitePCL;

namespace ShardedKv.Storage.Sqlite;

/// <summary>A connection that only reads, from within one read transaction: the file as of one commit. Used under its own lock.
/// </summary>
/// <remarks>The file is open for reading only, so a reader cannot checkpoint, not even when it closes last.</remarks>
internal sealed class StoreReader : IDisposable
{
    private const int PageBytesMax = 256 * 1024;

    // The pages of such values are seldom read again soon, and would take the whole of every connection's cache. It is emptied after so many bytes of them, as every flush empties it.
    private const int PassingValueBytesMin = 32 * 1024;
    private const int PassingBytesMax = 1024 * 1024;

    private readonly SqliteConnection connection;
    private readonly SqliteStatement begin;
    private readonly SqliteStatement end;
    private readonly SqliteStatement applied;
    private readonly SqliteStatement deleted;
    private readonly SqliteStatement sample;
    private readonly SqliteStatement point;
    private readonly SqliteStatement pageFrom;
    private readonly SqliteStatement pageAfter;

    // For the first scan in reverse order.
    private SqliteStatement? pageBelow;

    // From the first row on that has its value there.
    private SqliteStatement? large;
    private int passingBytes;

    // From the first count on.
    private SqliteStatement? countWithLarge;
    private SqliteStatement? countWithoutLarge;

    public StoreReader(string path)
    {
        connection = SqliteConnection.OpenReader(path);
        try
        {
            connection.Execute("PRAGMA wal_autocheckpoint = 0");
            begin = connection.Prepare("BEGIN");
            end = connection.Prepare("COMMIT");
            applied = connection.Prepare(PositionRow.Select);
            deleted = connection.Prepare(DeletedRangeRows.Select);
            sample = connection.Prepare(SizeSample.Sum);
            point = connection.Prepare("SELECT value FROM kv WHERE key = ?1");
            pageFrom = connection.Prepare("SELECT key, value FROM kv WHERE key >= ?1 AND key < ?2 ORDER BY key");
            pageAfter = connection.Prepare("SELECT key, value FROM kv WHERE key > ?1 AND key < ?2 ORDER BY key");
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Pins the newest commit and returns its position.</summary>
    public LogPosition Begin()
    {
        begin.Run();

        // Only the first read takes the read mark.
        try
        {
            connection.Check(applied.Step() ? raw.SQLITE_OK : raw.SQLITE_CORRUPT);
            return PositionRow.Read(connection.Path, applied, out _);
        }
        finally
        {
            applied.Reset();
        }
    }

    /// <summary>Ranges whose rows are still in the file and gone for every reader.</summary>
    public KeyRanges Deleted() => DeletedRangeRows.Load(connection.Path, deleted);

    /// <summary>About what is in a range, rows of deleted ranges included.</summary>
    public RangeSize SampledSize(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end) => SizeSample.Read(sample, first, end);

    /// <inheritdoc cref="RangeCount.Read"/>
    public (RangeSize Size, byte[]? Next) Count(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int rowsMax)
    {
        // The file can gain its table of large values while this connection is open.
        var statement = countWithLarge is not null || connection.Number(RangeCount.HasLarge) > 0
            ? countWithLarge ??= connection.Prepare(RangeCount.Select)
            : countWithoutLarge ??= connection.Prepare(RangeCount.SelectWithoutLarge);
        return RangeCount.Read(statement, first, end, rowsMax);
    }

    public void LimitCache(long bytes) => connection.LimitCache(bytes);

    public void End() => end.Run();

    /// <summary>Ends the transaction also after a failed read, which may have ended it already.</summary>
    public void RollBack() => connection.RollBack();

    /// <returns>A copy of the value, or null.</returns>
    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        point.Bind(1, key);
        try
        {
            return point.Step() ? Value(key, point, 0) : null;
        }
        finally
        {
            point.Reset();
        }
    }

    /// <summary>Adds copies of the next rows of [first, end), bounded in bytes too.</summary>
    /// <param name="excludesFirst">The range begins after <paramref name="first"/>.</param>
    /// <returns>Whether there may be more rows.</returns>
    /// <param name="valueBytesMax">Of a large value no more is read, and its checksum is not verified.</param>
    public bool ReadPage(
        ReadOnlySpan<byte> first, bool excludesFirst, ReadOnlySpan<byte> end, int rowsMax, List<KeyValuePair<byte[], byte[]>> rows, int valueBytesMax = int.MaxValue)
    {
        var statement = excludesFirst ? pageAfter : pageFrom;
        statement.Bind(1, first).Bind(2, end);
        return Read(statement, rowsMax, rows, valueBytesMax);
    }

    /// <summary>The same from the last row below <paramref name="end"/> downwards.</summary>
    public bool ReadPageBelow(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int rowsMax, List<KeyValuePair<byte[], byte[]>> rows, int valueBytesMax)
    {
        pageBelow ??= connection.Prepare("SELECT key, value FROM kv WHERE key >= ?1 AND key < ?2 ORDER BY key DESC");
        pageBelow.Bind(1, first).Bind(2, end);
        return Read(pageBelow, rowsMax, rows, valueBytesMax);
    }

    public void Dispose() => connection.Dispose();

    private bool Read(SqliteStatement statement, int rowsMax, List<KeyValuePair<byte[], byte[]>> rows, int valueBytesMax)
    {
        try
        {
            var bytes = 0;
            while (rows.Count < rowsMax && bytes < PageBytesMax)
            {
                if (!statement.Step())
                {
                    return false;
                }

                var key = statement.Bytes(0).ToArray();
                var value = valueBytesMax < LargeValues.BytesMin && statement.IsNumber(1)
                    ? connection.ReadBlob("large", "value", statement.Number(1), valueBytesMax)
                    : Value(key, statement, 1);
                bytes += key.Length + value.Length;
                rows.Add(new(key, value));
            }

            return true;
        }
        finally
        {
            statement.Reset();
        }
    }

    private byte[] Value(ReadOnlySpan<byte> key, SqliteStatement row, int column)
    {
        if (!row.IsNumber(column))
        {
            return StoredRow.Read(connection.Path, key, row.Bytes(column));
        }

        large ??= connection.Prepare(LargeValues.Select);
        large.Bind(1, row.Number(column));
        byte[] value;
        try
        {
            value = large.Step()
                ? StoredRow.Read(connection.Path, key, large.Bytes(0))
                : throw StoreException.Damaged(connection.Path, $"The value of key {Convert.ToHexString(key)} is missing");
        }
        finally
        {
            large.Reset();
        }

        passingBytes += value.Length >= PassingValueBytesMin ? value.Length : 0;
        if (passingBytes >= PassingBytesMax)
        {
            passingBytes = 0;
            connection.EmptyCache();
        }

        return value;
    }
}
