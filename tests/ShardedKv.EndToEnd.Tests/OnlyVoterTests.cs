using System.Text.RegularExpressions;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>A cluster with one voter loses that voter's disk, or replaces its host.</summary>
[Trait("Category", "Long")]
public sealed partial class OnlyVoterTests : IDisposable
{
    private const string Cluster = "sharded-kv { groups = auto, shards = 4 }";

    private readonly TestFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData("sharded-kv.node.read-only = on")]
    public async Task An_emptied_voter_stops_for_the_node_with_its_data_and_the_named_recovery_works(string second)
    {
        await using var nodes = await StartTwoAsync(Cluster, second);
        await LoseFirstDiskAsync(nodes);
        nodes[0].Start();
        await SaysAsync(nodes[0], "", "put", "new", "2");

        nodes[1].Start();

        await RecoverAsync(nodes);
        await SaysAsync(nodes[0], "1 key", "backup", "--as-is", "--out", _folder.Sub("saved"));
        await nodes[0].KillAsync();
        Directory.Delete(nodes[0].DataDirectory, recursive: true);
        nodes[0].EditSettings(text => text + "\nsharded-kv.bootstrap.listen-for = 60s");
        nodes[0].Start();
        await SaysAsync(nodes[0], "kept", "get", "old");
        await SaysAsync(nodes[1], "2 of 2 nodes are ready", "health");
    }

    [Fact]
    public async Task An_emptied_voter_that_has_restored_an_older_backup_by_itself_stops_too()
    {
        var target = Directory.CreateDirectory(_folder.Sub("target")).FullName;
        await using var nodes = await StartTwoAsync(
            $"{Cluster}\nsharded-kv.backup {{ target = \"{target}\", interval = 36500d }}");
        await SaysAsync(nodes[0], "", "backups", "take");
        await SaysAsync(nodes[0], "", "put", "later", "after the backup");
        await SaysAsync(nodes[1], "after the backup", "get", "later", "--read", "eventual");
        await LoseFirstDiskAsync(nodes);
        nodes[0].EditSettings(text => text + "\nsharded-kv.backup.restore-on-start = on");
        nodes[0].Start();
        await SaysAsync(nodes[0], "kept", "get", "old");

        nodes[1].Start();

        await RecoverAsync(nodes);
        await SaysAsync(nodes[1], "after the backup", "get", "later");
    }

    [Fact]
    public async Task An_emptied_voter_that_hears_its_standby_in_time_names_the_recovery_and_then_joins()
    {
        await using var nodes = await StartTwoAsync($"{Cluster}\nsharded-kv.bootstrap.listen-for = 500ms");
        await LoseFirstDiskAsync(nodes);
        nodes[0].EditSettings(text => text.Replace("500ms", "60s", StringComparison.Ordinal));
        nodes[1].Start();

        nodes[0].Start();

        await RecoverAsync(nodes);
        await SaysAsync(nodes[0], "kept", "get", "old");
        await SaysAsync(nodes[1], "2 of 2 nodes are ready", "health");
    }

    [Fact]
    public async Task A_single_lasting_host_is_replaced_without_a_drain()
    {
        await using var nodes = await StartTwoAsync(Cluster);
        await SaysAsync(nodes[0], "", "put", "last", "write");

        Assert.Equal(0, await nodes[0].StopAsync());
        Directory.Delete(nodes[0].DataDirectory, recursive: true);

        await SaysAsync(nodes[1], "write", "get", "last");
        await SaysAsync(nodes[1], "", "put", "next", "write");
        await nodes[1].KillAsync();
        nodes[1].Start();
        await SaysAsync(nodes[1], "write", "get", "next");
    }

    [Fact]
    public async Task A_host_that_has_given_up_its_vote_still_has_the_data_if_the_other_disk_is_lost()
    {
        await using var nodes = await StartTwoAsync(Cluster);
        Assert.Equal(0, await nodes[0].StopAsync());
        await nodes[1].KillAsync();
        nodes[0].Start();

        await SaysAsync(nodes[0], "n2", "recover", "--yes");

        await SaysAsync(nodes[0], "kept", "get", "old");
    }

    private static async Task LoseFirstDiskAsync(TestNodes nodes)
    {
        // The standby stops first, so that the vote stays where it is.
        await nodes[1].StopAsync();
        await nodes[0].StopAsync();
        Directory.Delete(nodes[0].DataDirectory, recursive: true);
    }

    /// <summary>Checks that both sides name the recovery and refuse requests, and runs the command as it is printed.
    /// </summary>
    private static async Task RecoverAsync(TestNodes nodes)
    {
        await SaysAsync(nodes[0], "`skv recover", "health");
        var health = await SaysAsync(nodes[1], "`skv recover --address", "health");
        Assert.Equal(4, (await RunAsync(nodes[0], "get", "old", "--timeout", "1s")).Code);
        Assert.NotEqual(0, (await RunAsync(nodes[0], "put", "new", "3", "--timeout", "1s")).Code);

        var command = RecoverCommand().Match(health).Groups[1].Value.Split(' ');
        var (code, output, error) = await SkvProcess.RunAsync([.. command, "--yes"]);

        Assert.True(code == 0, health + output + error);
        await SaysAsync(nodes[1], "kept", "get", "old");
    }

    private static async Task<(int Code, string Text)> RunAsync(TestNode node, params string[] words)
    {
        var (code, output, error) = await SkvProcess.RunAsync([.. words, "-a", node.Address.Authority]);
        return (code, output + error);
    }

    private static async Task<string> SaysAsync(TestNode node, string expected, params string[] words)
    {
        var said = "";
        await Eventually.HoldsAsync(
            $"{words[0]} at {node.Name} says '{expected}'",
            async () => await RunAsync(node, words) is var (code, text) && (said = text) is not null
                && (code == 0 || words[0] == "health") && text.Contains(expected, StringComparison.Ordinal),
            () => said + node.Output);
        return said;
    }

    /// <summary>Starts n1, writes a key, and then starts n2 and waits until it is ready.</summary>
    private async Task<TestNodes> StartTwoAsync(string settings, string ofSecond = "")
    {
        var nodes = await TestNodes.StartAsync(
            _folder.Sub("nodes"), 2, settings, number => number == 2 ? ofSecond : "", first: 1);
        try
        {
            await SaysAsync(nodes[0], "", "put", "old", "kept");
            nodes[1].Start();
            var ready = ofSecond.Length == 0 ? "2 of 2 nodes are ready" : "1 of 1 read-only nodes are ready";
            await SaysAsync(nodes[1], ready, "health");
            return nodes;
        }
        catch
        {
            await nodes.DisposeAsync();
            throw;
        }
    }

    [GeneratedRegex("`skv (recover --address [^`]+)`")]
    private static partial Regex RecoverCommand();
}
