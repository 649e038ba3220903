using ShardedKv.Actors.Status;
using ShardedKv.Cli.Tests.Operations;
using ShardedKv.Core.Health;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

public class OutageTests
{
    /// <param name="groups">The numbers of each group's nodes, of five.</param>
    [Theory]
    [InlineData("123 345", "", null)]
    [InlineData("123 345", "3", "1 of 5 nodes is not reachable from n1. Start n3")]
    [InlineData("123 345", "14", "2 of 5 nodes are not reachable from n1. Start n1 and n4")]
    [InlineData("123 345", "23", "2 of 5 nodes are not reachable from n1. Start n2 or n3")]
    [InlineData("123 345", "234", "3 of 5 nodes are not reachable from n1. Start n3")]
    [InlineData("123 145", "2345", "4 of 5 nodes are not reachable from n1. Start n2, n3, n4 and n5")]
    public void The_advice_names_nodes_that_bring_every_majority_back(string groups, string down, string? advice)
    {
        var status = Statuses.Settled with
        {
            Nodes = [.. "12345".Select(n => new NodeRow($"n{n}", null, null, !down.Contains(n), n == '1'))],
            Groups =
            [
                .. groups.Split(' ').Select(nodes => Statuses.Settled.Groups[1] with
                {
                    Replicas = [.. nodes.Select(n => new ReplicaRow(n, $"n{n}", null, null, null, null))],
                }),
            ],
        };

        var rest = $", or check the network if {(down.Length == 1 ? "it is" : "they are")} running.";
        var drain = down switch
        {
            "3" => " Run `skv drain n3` if it will not come back.",
            "14" => " Run `skv drain n1 n4` if they will not come back.",
            _ => "",
        };
        Assert.Equal(advice is null ? null : advice + rest + drain, Outage.Of(status).SingleOrDefault()?.ToString());
    }

    /// <param name="seen">The nodes that a second node reaches, which has answered this machine.</param>
    /// <param name="answered">The nodes that have only said whether they are ready.</param>
    [Theory]
    [InlineData("", "", true), InlineData("2", "", true), InlineData("", "2", true)]
    [InlineData("23", "", false), InlineData("2", "3", false)]
    public void Health_points_to_the_manual_only_if_no_majority_is_known_to_be_alive(
        string seen, string answered, bool points)
    {
        var help = Outage.Help([ViewOf("1"), ViewOf(seen)], answered.Select(n => $"n{n}"));

        Assert.Equal(points, help is not null);

        static ClusterStatus ViewOf(string reached) => Statuses.Settled with
        {
            Nodes = [.. "12345".Select(n => new NodeRow($"n{n}", null, null, reached.Contains(n), false))],
            Groups =
            [
                new(1, null, 2, 7, 6, [.. "12345".Select(n => new ReplicaRow(n, $"n{n}", null, null, null, null))]),
            ],
        };
    }

    [Theory]
    [InlineData("groups"), InlineData("shards"), InlineData("shards --json")]
    public async Task A_node_that_knows_no_cluster_yet_gives_an_error_and_no_empty_list(string words)
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Status = _ => ClusterStatus.Unknown;

        Assert.Equal(4, await CommandLine.RunAsync([.. words.Split(' '), "-a", node.HttpAddress]));
    }
}
