using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Streams.Dsl;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>An actor system whose plugins start a real node, configured by HOCON alone.</summary>
public abstract class NodeSpec : PluginSpec
{
    public const string Plugins = """
        akka.extensions = ["ShardedKv.Persistence.ShardedKvPersistenceProvider, ShardedKv.Persistence"]
        akka.persistence.journal.plugin = "akka.persistence.journal.sharded-kv"
        akka.persistence.snapshot-store.plugin = "akka.persistence.snapshot-store.sharded-kv"
        akka.persistence.sharded-kv.start = node

        """;

    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    protected override string Hocon => In(Folder);

    protected KvReadJournal Queries => ShardedKvPersistence.Get(System).ReadJournal;

    public static string In(string folder) => Plugins + $$"""
        sharded-kv {
          node { name = n1, data-directory = "{{folder.Replace('\\', '/')}}/data" }
          bootstrap.nodes = ["n1@localhost:1"]
          groups = 1
          shards = 8
        }

        """;

    protected static Persistent Tagged(JournalDriver journal, long number, params string[] tags) =>
        journal.Event(number, new Tagged($"e-{number}", tags));

    protected async Task<T[]> AllOf<T>(Source<T, Akka.NotUsed> source) =>
        [.. await source.RunWith(Sink.Seq<T>(), System).WaitAsync(Patience)];
}
