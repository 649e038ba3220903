using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Persistence;
using Microsoft.Data.Sqlite;
using ShardedKv.Actors.Journals;
using ShardedKv.Actors.Settings;
using ShardedKv.Engine.Drivers;
using ShardedKv.Storage.Sqlite.Vfs;

namespace ShardedKv.Actors.Tests.Journals;

/// <summary>The SQLite journal as a node has it, held to what every journal promises.</summary>
public sealed class SqliteJournalTests : JournalContract
{
    // SQLITE_IOERR_FSYNC.
    private const int SyncFailed = 1034;

    private string ConnectionString => $"Data Source={Path.Combine(Folder, "journal.db").Replace('\\', '/')}";

    public override Task InitializeAsync()
    {
        SqliteJournalFile.Prepare(ConnectionString + ";Pooling=False");
        return base.InitializeAsync();
    }

    protected override string HoconWith(string journalSettings) =>
        $$"""
        akka.persistence.journal.plugin = "sharded-kv.journal.sqlite"
        {{ShardedKvSettings.Defaults}}
        sharded-kv.journal.sqlite {
          connection-string = "{{ConnectionString}}"
          {{journalSettings}}
        }
        """;

    [Trait("Scenario", "17")]
    [Fact]
    public async Task After_one_failed_sync_nothing_is_acknowledged_and_nothing_read_back()
    {
        // The stores' layer over the file system answers for the disk.
        RuntimeHelpers.RunClassConstructor(typeof(Storage.Sqlite.SqliteConnection).TypeHandle);
        var path = Path.Combine(Folder, "faulty.db");
        using var wal = FileFaults.Of(path + "-wal");
        var connection = $"Data Source=file:{path}?vfs={StoreVfs.Name}";
        SqliteJournalFile.Prepare(connection + ";Pooling=False");
        await Reopen(HoconWith($"connection-string = \"{connection.Replace('\\', '/')}\""));
        var (journal, neighbour) = (Driver(), Driver("-neighbour"));
        await journal.Write(journal.Event(1));
        await neighbour.Write(neighbour.Event(1));

        var syncs = 0;
        wal.Answer = operation => operation == FileOperation.Sync && syncs++ == 0 ? SyncFailed : 0;
        var failed = await journal.Send(new AtomicWrite(journal.Event(2)));
        var refused = await neighbour.Send(new AtomicWrite(neighbour.Event(2)));

        Assert.Equal(StopCause.JournalNotSynced,
            JournalFailures.StopReasonOf(Assert.IsType<WriteMessagesFailed>(failed[0]).Cause));
        Assert.Equal(StopCause.JournalNotSynced,
            JournalFailures.StopReasonOf(Assert.IsType<WriteMessagesFailed>(refused[0]).Cause));
        var probe = NewProbe();
        neighbour.Journal.Tell(new ReplayMessages(1, 9, 9, "any", probe.Ref));
        Assert.Equal(StopCause.JournalNotSynced,
            JournalFailures.StopReasonOf((await probe.Expect<ReplayMessagesFailure>()).Cause));
    }

    protected override async Task<IAsyncDisposable> Stall()
    {
        await Driver().Replay();
        var connection = new SqliteConnection(ConnectionString + ";Pooling=False");
        await connection.OpenAsync();
        await using var begin = connection.CreateCommand();
        begin.CommandText = "BEGIN IMMEDIATE";
        await begin.ExecuteNonQueryAsync();
        return connection;
    }
}
