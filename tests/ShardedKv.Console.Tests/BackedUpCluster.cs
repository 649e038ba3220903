using System.Text;
using System.Text.Json.Nodes;

namespace ShardedKv.Console.Tests;

/// <summary>A cluster with scheduled backups, which the tests of several pages share.</summary>
[CollectionDefinition(nameof(BackedUpCluster))]
public sealed class BackedUpCluster : ConsoleCluster, ICollectionFixture<BackedUpCluster>
{
    public string Target => Folder.Sub("backups");

    public async Task<JsonNode> PostAsync(string path, string json)
    {
        using var content = new StringContent(json, Encoding.UTF8, "application/json");
        using var answer = await Http.PostAsync(new Uri(Cluster.AddressOf("n1"), $"/v1/{path}"), content);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    public async Task<JsonNode> GetAsync(string path) =>
        JsonNode.Parse(await Http.GetStringAsync(new Uri(Cluster.AddressOf("n1"), $"/v1/{path}")))!;

    protected override string[] Options() =>
        [.. base.Options(), "--set", $"sharded-kv.backup.target=\"{Target.Replace('\\', '/')}\""];
}
