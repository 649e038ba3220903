using ShardedKv.Engine.Store;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Sqlite;

/// <summary>Counts rows and bytes of a range exactly. SQLite knows a value's length without reading it.</summary>
internal static class RangeCount
{
    public const string Select = """
        SELECT count(*), total(bytes), max(key) FROM (
          SELECT key, length(key) + CASE typeof(value)
            WHEN 'integer' THEN (SELECT length(large.value) FROM large WHERE large.id = kv.value)
            ELSE length(value) END AS bytes
          FROM kv WHERE key >= ?1 AND key < ?2 ORDER BY key LIMIT ?3)
        """;

    /// <summary>The same for a file of a format that has no table of large values.</summary>
    public const string SelectWithoutLarge = """
        SELECT count(*), total(bytes), max(key) FROM (
          SELECT key, length(key) + length(value) AS bytes
          FROM kv WHERE key >= ?1 AND key < ?2 ORDER BY key LIMIT ?3)
        """;

    public const string HasLarge = "SELECT count(*) FROM sqlite_master WHERE name = 'large'";

    /// <returns>The size of the first rows, and the key at which to go on; null when the range has ended.</returns>
    public static (RangeSize Size, byte[]? Next) Read(
        SqliteStatement count, ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int rowsMax)
    {
        count.Bind(1, first).Bind(2, end).Bind(3, rowsMax);
        try
        {
            count.Step();
            var rows = count.Number(0);
            var size = new RangeSize(rows, count.Number(1) - (rows * StoredRow.ChecksumBytes));
            return (size, rows < rowsMax ? null : [.. count.Bytes(2), 0]);
        }
        finally
        {
            count.Reset();
        }
    }
}
