using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Two histories of the same data meet, and the stale one must not win.</summary>
[Trait("Category", "Long")]
public sealed partial class HistoryTests : IDisposable
{
    private const string Cluster = "sharded-kv { groups = 2, shards = 4 }";
    private const string ReadOnly = "sharded-kv.node.read-only = on";

    private readonly TestFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Nodes_that_a_recovery_has_never_known_stop_keep_their_writes_and_can_be_chosen()
    {
        await using var nodes = await TestNodes.StartAsync(
            _folder.Sub("nodes"), 7, Cluster, number => number == 4 ? ReadOnly : "", first: 3);
        var (standby, successors) = (nodes[3], nodes.All.Skip(4).ToList());
        standby.Start();
        await SucceedsAsync(nodes[0], "put", "old", "1");
        await SaysAsync(standby, "1 key", "backup", "--as-is", "--out");
        await standby.StopAsync();
        successors.ForEach(node => node.Start());
        await SaysAsync(nodes[0], "6 of 6 nodes are ready", "health");
        await SucceedsAsync(successors[0], "drain", "n1", "n2", "n3", "--wait");
        await Task.WhenAll(nodes.All.Take(3).Select(node => node.KillAsync()));
        await SucceedsAsync(successors[0], "put", "new", "2");
        await Task.WhenAll(successors.Select(node => node.KillAsync()));
        standby.Start();
        await SaysAsync(standby, "Voters from now on: n4", "recover", "--yes");

        // This node is alone, and has the last write only in its log.
        successors[0].Start();
        await SaysAsync(successors[0], "recovered without this node", "health");
        await SaysAsync(successors[0], "2 keys in 4 shards", "backup", "--as-is", "--out");
        successors.Skip(1).ToList().ForEach(node => node.Start());
        foreach (var node in successors)
        {
            await SaysAsync(node, "recovered without this node", "health");
            await SaysAsync(node, "2 keys in 4 shards", "backup", "--as-is", "--out");
            Assert.Equal(4, (await RunAsync(node, "get", "new", "--read", "eventual", "--timeout", "1s")).Code);
        }

        var health = await SaysAsync(standby, "and has stopped serving", "health");
        await SucceedsAsync(standby, "put", "after", "3");
        var keep = await SkvProcess.RunAsync(KeepCommand().Match(health).Groups[1].Value.Split(' '));

        Assert.True(keep.Code == 0, health + keep.Error);
        await SaysAsync(successors[2], "2", "get", "new");
        await SaysAsync(standby, "An operator has chosen", "health");
        await SaysAsync(standby, "2 keys in 4 shards", "backup", "--as-is", "--out");
        await Task.WhenAll(successors.Select(node => node.KillAsync()));
        successors.ForEach(node => node.Start());
        await SaysAsync(successors[1], "2", "get", "new");
    }

    [Fact]
    public async Task A_restored_cluster_goes_on_when_abandoned_machines_return_and_their_read_only_node_is_unready()
    {
        await using var nodes = await TestNodes.StartAsync(
            _folder.Sub("nodes"), 4, Cluster, number => number == 4 ? ReadOnly : "", first: 3);
        var (first, standby, backup) = (nodes[0], nodes[3], _folder.Sub("backup"));
        standby.Start();
        await SucceedsAsync(first, "put", "key", "old");
        await SaysAsync(standby, "old", "get", "key", "--read", "eventual");

        // A new node passes reads on before it has joined. If it stopped then, it would join the restored cluster.
        await Eventually.HoldsAsync(
            "the read-only node has joined",
            () => Task.FromResult(standby.Output.Contains("This node belongs to cluster", StringComparison.Ordinal)),
            () => standby.Output);
        await SaysAsync(standby, "healthy", "health");
        await SucceedsAsync(first, "backup", "--out", backup);
        await nodes.StopAsync();
        Directory.Delete(first.DataDirectory, recursive: true);
        first.EditSettings(text => OtherVoters().Replace(text, ""));
        first.Start();
        await SaysAsync(first, "healthy", "health");
        await SucceedsAsync(first, "restore", "--from", backup);
        await SucceedsAsync(first, "put", "key", "new");

        standby.Start();
        await Eventually.HoldsAsync(
            "the read-only node is unready",
            async () => (await RunAsync(standby, "health")).Text
                .Contains("in place of its voters", StringComparison.Ordinal),
            () => standby.Output);
        nodes[1].Start();
        nodes[2].Start();
        await SaysAsync(nodes[1], "old", "get", "key");

        var health = await SaysAsync(nodes[1], "a cluster that was restored from this one", "health");
        var names = Names().Match(health).Groups;
        Assert.Contains($"{names[2]} has the newer writes", health, StringComparison.Ordinal);
        await SaysAsync(first, "the cluster that this one was restored from", "health");
        await SaysAsync(first, "new", "get", "key");
        Assert.Equal(3, (await RunAsync(nodes[1], "keep", "nonsense")).Code);
        await SucceedsAsync(nodes[1], "keep", names[2].Value);
        await SaysAsync(nodes[2], "An operator has chosen", "health");
        await SaysAsync(first, "new", "get", "key");
    }

    [Fact]
    public async Task Backups_follow_the_operators_choice_and_an_outdated_command_stops_nothing()
    {
        var target = _folder.Sub("target");
        Directory.CreateDirectory(target);
        await using var nodes = await TestNodes.StartAsync(
            _folder.Sub("nodes"), 3, $"{Cluster}\nsharded-kv.backup.target = \"{target}\"");
        await SucceedsAsync(nodes[0], "put", "old", "1");

        // Nothing has been flushed yet, as when somebody rehearses the runbook.
        await Task.WhenAll(nodes.All.Select(node => node.KillAsync()));
        nodes[0].Start();
        await SaysAsync(nodes[0], "n2, n3", "recover", "--yes");
        await SucceedsAsync(nodes[0], "put", "recovered", "2");
        await SaysAsync(nodes[0], "", "backups", "take");
        nodes[1].Start();
        nodes[2].Start();
        var commands = KeepCommand().Match(await SaysAsync(nodes[0], "and has stopped serving", "health"));
        var recovered = Names().Match(await SaysAsync(nodes[0], "This is history", "health")).Groups[1].Value;

        Assert.Equal(0, (await SkvProcess.RunAsync(commands.Groups[1].Value.Split(' '))).Code);

        await Eventually.HoldsAsync(
            "the newest point is of the history that was kept",
            async () => (await SkvProcess.RunAsync("restore", "--check", "--from", target)) is var (_, output, error)
                && (output + error).Contains("1 key", StringComparison.Ordinal),
            () => nodes[1].Output + nodes[2].Output);
        await nodes[0].KillAsync();
        Directory.Delete(nodes[0].DataDirectory, recursive: true);
        nodes[0].Start();
        Assert.DoesNotContain("skv keep", await SaysAsync(nodes[1], "3 of 3 nodes are ready", "health"));
        var both = $"{nodes[1].Address.Authority},{nodes[0].Address.Authority}";
        Assert.Equal(3, (await SkvProcess.RunAsync("keep", recovered, "-a", both)).Code);
        await SaysAsync(nodes[0], "1", "get", "old");
    }

    [Fact]
    public async Task A_crashed_node_alone_saves_the_transactions_expiry_and_large_values_in_its_log()
    {
        var (large, saved, copy) = (_folder.Sub("large"), _folder.Sub("saved"), _folder.Sub("copy"));
        await File.WriteAllBytesAsync(large, RandomNumberGenerator.GetBytes(3 << 20));
        await using (var nodes = await TestNodes.StartAsync(_folder.Sub("nodes"), 2, Cluster))
        {
            await SucceedsAsync(nodes[0], "put", "large", "-f", large);
            await SucceedsAsync(nodes[0], "put", "lasting", "1", "--ttl", "1h");
            await SucceedsAsync(nodes[0], "put", "deleted", "1");
            await SucceedsAsync(nodes[0], "delete", "deleted");
            var puts = Enumerable.Range(0, 8).Select(one => new { op = "put", key = $"t{one}", value = "both" });
            using var http = new HttpClient { BaseAddress = nodes[0].Address };
            using var answer = await http.PostAsJsonAsync("/v1/transaction", new { then = puts });
            answer.EnsureSuccessStatusCode();
            await Task.WhenAll(nodes.All.Select(node => node.KillAsync()));
            nodes[1].Start();
            await SaysAsync(nodes[1], "10 keys", "backup", "--as-is", "--out");
            await SucceedsAsync(nodes[1], "backup", "--as-is", "--out", saved);
        }

        await using var fresh = await TestNodes.StartAsync(_folder.Sub("fresh"), 1, Cluster);
        await SucceedsAsync(fresh[0], "restore", "--from", saved);
        await SucceedsAsync(fresh[0], "get", "large", "-o", copy);

        Assert.Equal(await File.ReadAllBytesAsync(large), await File.ReadAllBytesAsync(copy));
        Assert.Equal(8, (await RunAsync(fresh[0], "scan", "t")).Text.Split("both").Length - 1);
        Assert.Equal(1, (await RunAsync(fresh[0], "get", "deleted")).Code);
        Assert.Contains("expires", (await RunAsync(fresh[0], "export", "--prefix", "lasting")).Text);
    }

    [Fact]
    public async Task The_original_of_a_recovered_copy_stops_and_keeps_its_writes()
    {
        await using var nodes = await TestNodes.StartAsync(_folder.Sub("nodes"), 3, Cluster);
        await SucceedsAsync(nodes[0], "put", "old", "1");
        await nodes[0].StopAsync();
        await using var staging = nodes[0].Copy(_folder.Sub("staging"));
        nodes[0].Start();
        await SaysAsync(nodes[0], "3 of 3 nodes are ready", "health");
        await nodes[2].StopAsync();
        await SucceedsAsync(nodes[0], "put", "new", "2");
        await Task.WhenAll(nodes.All.Take(2).Select(node => node.KillAsync()));
        staging.Start();
        await SaysAsync(staging, "n2, n3", "recover", "--yes");

        nodes[2].Start();
        nodes[0].Start();

        await SaysAsync(nodes[0], "recovered without this node", "health");
        await SaysAsync(nodes[0], "2 keys in 4 shards", "backup", "--as-is", "--out");
    }

    /// <summary>A last <c>--out</c> gets a new folder.</summary>
    private async Task<(int Code, string Text)> RunAsync(TestNode node, params string[] words)
    {
        string[] folder = words[^1] == "--out" ? [_folder.Sub(Path.GetRandomFileName())] : [];
        var (code, output, error) = await SkvProcess.RunAsync([.. words, .. folder, "-a", node.Address.Authority]);
        return (code, output + error);
    }

    private async Task SucceedsAsync(TestNode node, params string[] words)
    {
        var (code, text) = await RunAsync(node, words);
        Assert.True(code == 0, text + node.Output);
    }

    private async Task<string> SaysAsync(TestNode node, string expected, params string[] words)
    {
        var said = "";
        await Eventually.HoldsAsync(
            $"{words[0]} at {node.Name} says '{expected}'",
            async () => await RunAsync(node, words) is var (code, text) && (said = text) is not null
                && (code == 0 || words[0] == "health") && text.Contains(expected, StringComparison.Ordinal),
            () => said + node.Output);
        return said;
    }

    [GeneratedRegex("`skv (keep [^`]+)`")]
    private static partial Regex KeepCommand();

    [GeneratedRegex(@"This is history (\S+) .*? the other is (\S+) ")]
    private static partial Regex Names();

    [GeneratedRegex(@", ""n[23]@[^""]+""")]
    private static partial Regex OtherVoters();
}
