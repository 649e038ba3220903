using System.Text;
using System.Text.Json.Nodes;
using Akka.Actor;
using ShardedKv.Client;
using ShardedKv.Testing.Journals;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests.Repairs;

/// <summary>A stand-alone node with scheduled backups. Each test has its own journal, collection or queue on it.
/// </summary>
[CollectionDefinition(nameof(RepairedNode))]
public sealed class RepairedNode : IAsyncLifetime, ICollectionFixture<RepairedNode>
{
    private readonly HttpClient _http = new();
    private RunningCluster _cluster = null!;

    public TestFolder Folder { get; } = new();

    public KvClient Client { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        _cluster = await RunningCluster.StartAsync(
            Folder.Sub("data"), FreePorts.Blocks(1), "--nodes", "1", "--shards", "8",
            "--set", $"sharded-kv.backup.target=\"{Folder.Sub("backups").Replace('\\', '/')}\"");
        Client = new(new KvClientOptions(_cluster.Addresses));
    }

    public async Task DisposeAsync()
    {
        Client.Dispose();
        _http.Dispose();
        await _cluster.DisposeAsync();
        Folder.Dispose();
    }

    /// <summary>An application with this journal.</summary>
    public SystemScope Application(string journal, bool isDeaf = false) => new(ActorSystem.Create(
        "application",
        BootstrapSetup.Create().WithConfig($"""
            akka.loglevel = OFF
            akka.extensions = ["ShardedKv.Persistence.ShardedKvPersistenceProvider, ShardedKv.Persistence"]
            akka.persistence.journal.plugin = "akka.persistence.journal.sharded-kv"
            akka.persistence.snapshot-store.plugin = "akka.persistence.snapshot-store.sharded-kv"
            akka.persistence.sharded-kv.name = {journal}
            """).And(new KvPersistenceSetup(isDeaf ? LevelStore.Deaf(Client) : Client))));

    /// <returns>The output and the errors.</returns>
    public async Task<string> SkvAsync(int expected, params string[] arguments)
    {
        var (code, output, errors) = await SkvProcess.RunAsync([.. arguments, "-a", _cluster.Addresses[0].Authority]);
        Assert.True(code == expected, $"{code}: {output}{errors}");
        return output + errors;
    }

    public async Task<JsonNode> GetAsync(string target) => JsonNode.Parse(await TextAsync(target))!;

    public Task<string> TextAsync(string target) =>
        _http.GetStringAsync(new Uri(_cluster.Addresses[0], $"v1/{target}"));

    /// <summary>The revision in the plan of a repair.</summary>
    public async Task<long> PlannedRevisionAsync(string target)
    {
        using var response = await _http.PostAsync(new Uri(_cluster.Addresses[0], $"v1/{target}"), null);
        return (long)JsonNode.Parse(await response.Content.ReadAsStringAsync())!["revision"]!;
    }

    /// <returns>The message, or the problem's detail.</returns>
    public async Task<string> PostAsync(int expected, string target, string body = "")
    {
        using var content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
        using var response = await _http.PostAsync(new Uri(_cluster.Addresses[0], $"v1/{target}"), content);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True((int)response.StatusCode == expected, $"{response.StatusCode}: {text}");
        return $"{JsonNode.Parse(text)![expected == 200 ? "message" : "detail"]}";
    }
}
