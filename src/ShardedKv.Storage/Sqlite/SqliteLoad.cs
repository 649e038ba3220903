using ShardedKv.Raft;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Sqlite;

/// <summary>Builds a new SQLite file from rows in key order, without a journal or syncs in between.</summary>
internal sealed class SqliteLoad : IStoreLoad
{
    // Bounds what one transaction holds in memory; there is nothing to roll back to, the file is rubbish until it is finished.
    private const long TransactionBytesMax = 32 * 1024 * 1024;

    private readonly string path;
    private readonly SqliteConnection connection;
    private readonly RowWriter rows;
    private long transactionBytes;

    public SqliteLoad(string path, int format)
    {
        this.path = path;
        connection = UnfinishedStore.Create(path, format);
        rows = new RowWriter(connection)
        {
            Large = format == StoreFile.NewestFormat ? new LargeValues(connection) : null,
        };
        connection.Execute("BEGIN");
    }

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        rows.Add(key, value);
        transactionBytes += key.Length + value.Length;
        if (transactionBytes >= TransactionBytesMax)
        {
            connection.Execute("COMMIT");
            connection.Execute("BEGIN");
            transactionBytes = 0;
        }
    }

    public void Finish(LogPosition applied)
    {
        connection.Execute("COMMIT");
        UnfinishedStore.Finish(connection, path, applied);
    }

    public void Dispose()
    {
        connection.Dispose();
        UnfinishedStore.Delete(path);
    }
}
