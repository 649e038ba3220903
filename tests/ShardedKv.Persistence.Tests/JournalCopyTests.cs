using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using Npgsql;
using ShardedKv.Testing.Journals;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests;

[Trait("Category", "Long")]
public sealed class JournalCopyTests : NodeSpec
{
    private const string SqlQueries = "akka.persistence.query.journal.sql";

    // Only named here, because the assemblies that come with it would replace methods of LINQ.
    private static readonly Type SqlReadJournal =
        Type.GetType("Akka.Persistence.Sql.Query.SqlReadJournal, Akka.Persistence.Sql", throwOnError: true)!;

    private PersistencePlugins Sql
    {
        get
        {
            var extension = SqlReadJournal.Assembly.GetType("Akka.Persistence.Sql.SqlPersistence", throwOnError: true)!;
            var defaults = extension.GetField("DefaultConfiguration")?.GetValue(null)
                ?? extension.GetProperty("DefaultConfiguration")!.GetValue(null);
            System.Settings.InjectTopLevelFallback((Config)defaults!);
            var queries = PersistenceQuery.Get(System).ReadJournalFor(SqlReadJournal, SqlQueries);
            return new("akka.persistence.journal.sql", "akka.persistence.snapshot-store.sql", queries);
        }
    }

    [SkippableFact]
    public async Task Events_tags_and_snapshots_go_to_PostgreSQL_and_back_in_their_order()
    {
        var hocon = await WithNewDatabaseAsync();
        await Reopen(hocon);
        JournalDriver[] journals = [new(System, "a"), new(System, "b"), new(System, "emptied")];
        for (var number = 1; number <= 4; number++)
        {
            foreach (var journal in journals)
            {
                await journal.Write(journal.Event(number, new Tagged($"e-{number}", ["x", $"t{number}"])));
            }
        }

        await journals[1].Delete(2);
        await journals[2].Delete(4);
        var snapshots = Akka.Persistence.Persistence.Instance.Apply(System).SnapshotStoreFor(null);
        await snapshots.Ask<SaveSnapshotSuccess>(new SaveSnapshot(new("emptied", 4, DateTime.UtcNow), "state"), Patience);
        var before = await EventsAsync();

        var report = await JournalCopy.RunAsync(System, ShardedKvPersistence.Get(System).Plugins, Sql);
        var expected = new JournalCopyReport
        {
            CopiedEvents = 6,
            CopiedSnapshots = 1,
            VerifiedIds = 3,
            VerifiedEvents = 6,
            VerifiedTags = 12,
            VerifiedSnapshots = 1,
        };
        Assert.Equal(expected, report);

        await Reopen(hocon + "\nakka.persistence.sharded-kv.name = second");
        var (own, options) = (ShardedKvPersistence.Get(System).Plugins, new JournalCopyOptions { MorePersistenceIds = ["emptied"] });
        Assert.Equal(expected, await JournalCopy.RunAsync(System, Sql, own, options));
        Assert.Equal(expected with { CopiedEvents = 0, CopiedSnapshots = 0 }, await JournalCopy.RunAsync(System, Sql, own, options));
        Assert.Equal(before, await EventsAsync());
        await new JournalDriver(System, "emptied").ExpectEvents([], highest: 4);

        var ahead = new JournalDriver(System, "a");
        await ahead.Write(ahead.Event(5));
        var refusal = await Assert.ThrowsAsync<KvPersistenceException>(() => JournalCopy.RunAsync(System, Sql, own));
        Assert.Contains("differs from the source for 'a'", refusal.Message, StringComparison.Ordinal);
    }

    private async Task<string> WithNewDatabaseAsync()
    {
        var server = await PostgresServer.Instance;
        Skip.If(server is null, "PostgreSQL is not installed");
        await using var source = NpgsqlDataSource.Create(server.ConnectionString("postgres"));
        await using var create = source.CreateCommand("CREATE DATABASE copied");
        await create.ExecuteNonQueryAsync();
        var database = $"connection-string = \"{server.ConnectionString("copied")}\", provider-name = PostgreSQL";
        return Hocon + $$"""
            akka.persistence.journal.sql { {{database}}, auto-initialize = true }
            akka.persistence.snapshot-store.sql { {{database}}, auto-initialize = true }
            {{SqlQueries}} { {{database}}, write-plugin = "akka.persistence.journal.sql" }
            """;
    }

    private Task<string[]> EventsAsync() => AllOf(Queries.CurrentAllEvents(Offset.NoOffset())
        .Select(envelope => $"{envelope.PersistenceId} {envelope.SequenceNr} {envelope.Event} {string.Join(',', envelope.Tags)}"));
}
