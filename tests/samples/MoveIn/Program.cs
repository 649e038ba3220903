using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Persistence.Sql.Hosting;
using Akka.Persistence.Sql.Query;
using LinqToDB;
using LinqToDB.Data;
using ShardedKv.Hosting;
using ShardedKv.Persistence;

if (args is not [var systemName, var node, var provider, var events, .. var sharding] || sharding.Length > 1)
{
    Console.Error.WriteLine("Usage: MoveIn SYSTEM NODE@HOST:PORT PROVIDER CONNECTION [CONNECTION-OF-SHARDING]");
    return 2;
}

var journals = new List<(string Name, string Connection, ShardedKvPlugins Own)>();
var builder = Host.CreateEmptyApplicationBuilder(null);
builder.Services.AddAkka(systemName, akka =>
{
    // Add your application's serializers here, but not its event adapters.
    akka.AddHocon("akka.actor.provider = remote\nakka.remote.dot-netty.tcp.port = 0", HoconAddMode.Prepend)
        .AddHocon($"akka.remote.dot-netty.tcp.hostname = \"{OwnAddress()}\"", HoconAddMode.Prepend)
        .AddHocon(ClusterSharding.DefaultConfig(), HoconAddMode.Append)
        .WithShardedKvClient(KvBootstrap.Nodes([node]));
    foreach (var (name, connection) in sharding.Select(one => ("sharding", one)).Prepend(("default", events)))
    {
        // Use the same options as your application, such as its schema and its mode of tags.
        akka.WithSqlPersistence(
            connection, provider, autoInitialize: false, pluginIdentifier: $"sql-{name}", isDefaultPlugin: false);
        akka.WithShardedKvPersistence(options => (options.Name, options.IsDefaultPlugin) = (name, name == "default"));
        journals.Add((name, connection, akka.GetShardedKvPlugins(name)));
    }
});

using var host = builder.Build();
await host.StartAsync();
var system = host.Services.GetRequiredService<ActorSystem>();
var queries = PersistenceQuery.Get(system);
foreach (var (name, connection, own) in journals)
{
    // The plugin does not list actors whose events were all deleted. These are its default tables. If you have a table
    // journal_metadata, add that too.
    const string allIds = "select persistence_id from snapshot union select persistence_id from journal";
    using var database = new DataConnection(new DataOptions().UseConnectionString(provider, connection));
    var options = new JournalCopyOptions { MorePersistenceIds = [.. database.Query<string>(allIds)] };
    var source = new PersistencePlugins(
        $"akka.persistence.journal.sql-{name}",
        $"akka.persistence.snapshot-store.sql-{name}",
        queries.ReadJournalFor<SqlReadJournal>($"akka.persistence.query.journal.sql-{name}"));
    var target = new PersistencePlugins(
        own.JournalPluginId, own.SnapshotPluginId, queries.ReadJournalFor<KvReadJournal>(own.ReadJournalPluginId));
    Console.WriteLine($"{name}: {await JournalCopy.RunAsync(system, source, target, options)}");
}

await host.StopAsync();
return 0;

// The store's nodes must be able to reach this program.
static string OwnAddress() => Environment.GetEnvironmentVariable("OWN_ADDRESS") ?? "127.0.0.1";
