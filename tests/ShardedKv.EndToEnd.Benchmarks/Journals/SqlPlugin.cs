using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;

namespace ShardedKv.EndToEnd.Benchmarks.Journals;

/// <summary>Akka.Persistence.Sql on PostgreSQL.</summary>
/// <remarks>Its types are found by name, because the assemblies that come with it would replace methods of LINQ.
/// </remarks>
internal static class SqlPlugin
{
    private const string Journal = "akka.persistence.journal.sql";
    private const string Snapshots = "akka.persistence.snapshot-store.sql";
    private const string Queries = "akka.persistence.query.journal.sql";

    /// <summary>Makes it the plugin of actors that name none.</summary>
    public const string AsDefault =
        $"akka.persistence {{ journal.plugin = {Journal}, snapshot-store.plugin = {Snapshots} }}";

    /// <summary>Its queries poll every 10 ms instead of every second. The other settings are its defaults.</summary>
    public static string Hocon(string connection) => $$"""
        {{Journal}} { connection-string = "{{connection}}", provider-name = PostgreSQL, auto-initialize = true }
        {{Snapshots}} { connection-string = "{{connection}}", provider-name = PostgreSQL, auto-initialize = true }
        {{Queries}} {
          connection-string = "{{connection}}", provider-name = PostgreSQL, write-plugin = "{{Journal}}"
          refresh-interval = 10ms
          journal-sequence-retrieval.query-delay = 10ms
        }

        """;

    public static JournalWorkloads WorkloadsIn(ActorSystem system) => new(system, Journal, AddTo(system));

    /// <returns>Gives the plugin's queries.</returns>
    public static Func<IEventsByTagQuery> AddTo(ActorSystem system)
    {
        var extension = TypeOf("SqlPersistence");
        var defaults = extension.GetField("DefaultConfiguration")?.GetValue(null) ?? extension.GetProperty("DefaultConfiguration")!.GetValue(null);
        system.Settings.InjectTopLevelFallback((Config)defaults!);
        return () => (IEventsByTagQuery)PersistenceQuery.Get(system)
            .ReadJournalFor(TypeOf("Query.SqlReadJournal"), Queries);
    }

    private static Type TypeOf(string name) => Type.GetType($"Akka.Persistence.Sql.{name}, Akka.Persistence.Sql", throwOnError: true)!;
}
