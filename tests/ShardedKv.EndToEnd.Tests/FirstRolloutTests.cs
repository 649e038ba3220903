using System.Diagnostics;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http;
using Xunit.Abstractions;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>New hosts replace those of a release, which hand nothing over when they stop: they are not temporary.
/// SKV_OLDER_PROGRAM names that release's skv; without it, the first
/// nodes run the program under test too.</summary>
public class FirstRolloutTests(ITestOutputHelper output)
{
    private const int Keys = 24;

    private static readonly string Older =
        Environment.GetEnvironmentVariable("SKV_OLDER_PROGRAM") ?? SkvProcess.Program;

    [Fact]
    public async Task Nodes_with_new_names_and_empty_disks_replace_the_released_ones_and_keep_the_keys()
    {
        using var folder = new TestFolder();
        using var http = NodeHttp.Client(TimeSpan.FromSeconds(15));
        await using var nodes = await TestNodes.StartAsync(
            folder.Path, 6, "sharded-kv.shards = 12", first: 3, prepare: node => node.Program = Older);
        var since = Stopwatch.StartNew();
        foreach (var (old, successor) in nodes.All.Zip(nodes.All.Skip(3)))
        {
            await WriteAsync(http, old);
            successor.Program = SkvProcess.Program;
            successor.Start();
            await Eventually.HoldsAsync($"{successor.Name} is ready", () => IsReadyAsync(http, successor), Logs);
            Assert.Equal(0, await old.StopAsync());
            Directory.Delete(old.DataDirectory, recursive: true);
            output.WriteLine($"{since.Elapsed.TotalSeconds:f1} s: {successor.Name} has replaced {old.Name}");
        }

        // No new node follows the last old one. Without this command it is replaced after sharded-kv.replace-after.
        var last = nodes[5].Address;
        var drain = await SkvProcess.RunAsync("drain", "n3", "--wait", "--address", last.Authority);
        Assert.True(drain.Code == 0, drain.Output + drain.Error);

        var status = await nodes.Status.WaitForAsync(last, "only the new nodes count", seen => StatusClient.Level(seen)
            && seen.Nodes.Where(node => !node.IsDrained).Select(node => node.Name).SequenceEqual(["n4", "n5", "n6"]));
        var listed = string.Join(' ', status.Nodes.Select(node => node.Name));
        output.WriteLine($"{since.Elapsed.TotalSeconds:f1} s: the status lists {listed}");
        var raised = await SkvProcess.RunAsync("raise-level", "--address", last.Authority);
        Assert.True(raised.Code == 0, raised.Output + raised.Error);
        Assert.Equal(FeatureLevels.Known, await LevelAsync());
        Assert.All(
            status.Groups, group => Assert.Equal(["n4", "n5", "n6"], group.Replicas.Select(one => one.Node).Order()));
        foreach (var key in nodes.All.Take(3).SelectMany(KeysOf))
        {
            Assert.Equal(key, await http.GetStringAsync(new Uri(last, $"/v1/kv/{key}")));
        }

        string Logs() => string.Join(Environment.NewLine, nodes.All.Select(node => node.Output));

        async Task<int> LevelAsync() =>
            ConfigurationJson.Read(await http.GetByteArrayAsync(new Uri(last, "/v1/configuration"))).FeatureLevel;
    }

    private static IEnumerable<string> KeysOf(TestNode node) =>
        Enumerable.Range(0, Keys).Select(key => $"{node.Name}-{key}");

    private static async Task WriteAsync(HttpClient http, TestNode node)
    {
        foreach (var key in KeysOf(node))
        {
            using var value = new StringContent(key);
            using var answer = await http.PutAsync(new Uri(node.Address, $"/v1/kv/{key}"), value);
            answer.EnsureSuccessStatusCode();
        }
    }

    private static async Task<bool> IsReadyAsync(HttpClient http, TestNode node)
    {
        try
        {
            using var answer = await http.GetAsync(new Uri(node.Address, "/healthz/ready"));
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
