using Akka.Configuration;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Operations;

/// <summary>skv drains clusters of four founders, whose real nodes run in this process.</summary>
[Trait("Category", "Long")]
[Collection(Skv.RealNodes)]
public sealed class RealDrainTests
{
    [Fact]
    public async Task Four_founders_shrink_to_three_and_then_to_one_but_no_further()
    {
        await using var cluster = await StartAsync();
        await using var door = await NodeListener.StartAsync(cluster[0].Extension);

        await RunAsync(door, 0, "drain n4 --wait");
        await cluster[3].KillAsync();

        await UntilAsync(cluster, "n4 is forgotten", status => status.Nodes.Length == 3);
        Assert.All((await cluster.StatusAsync()).Groups, group =>
            Assert.Equal(["n1", "n2", "n3"], group.Replicas.Select(replica => replica.Node).Order()));
        Assert.Contains("the data has only 1 copy", await RunAsync(door, 0, "drain n2 n3 --wait"));
        Assert.Contains("none would be left", await RunAsync(door, 3, "drain n1"));
    }

    [Fact]
    public async Task A_drain_that_waits_for_a_dead_node_names_it_and_is_cancelled_in_favour_of_the_right_drain()
    {
        await using var cluster = await StartAsync();
        var leader = (await cluster.StatusAsync()).Groups[0].LeaderNode;
        var asked = cluster.Nodes.Single(node => node.Name == leader);
        var (dead, drained) = (cluster[(asked.Index + 1) % 4], cluster[(asked.Index + 2) % 4]);
        await using var door = await NodeListener.StartAsync(asked.Extension);
        var (id, drain) = (RequestId.FromText("k"), new Drain([new NodeName(drained.Name)]));

        // The drain is accepted, because the others need some seconds to miss the node.
        dead.Pause();
        await cluster.UntilAsync(new KvTestCondition("the drain names the dead node", async _ =>
        {
            var answer = await asked.Extension.Operator.ChangeAsync(id, drain, TimeSpan.FromMilliseconds(200));
            var isNamed = answer is OperationAnswer.Pending { WaitingFor: { } what }
                && what.Contains($"to {dead} ({dead} is unreachable)", StringComparison.Ordinal);
            return isNamed ? null : $"{answer}";
        }));

        var waited = await RunAsync(door, 5, $"drain {drained} --wait --key k --timeout 4s");
        Assert.Matches($"moved away: .*; waiting for .*{dead} is unreachable", waited);
        Assert.Matches($"it is waiting for .*{dead} is unreachable.*'skv cancel {id}'", waited);
        Assert.Matches(
            $"{id}  drain {drained} +waiting for .*{dead} is unreachable", await RunAsync(door, 0, "operations"));
        Assert.Matches(
            $"(?s)do not stop another node: .*pending: drain {drained}; waiting for ",
            await RunAsync(door, 1, "health"));
        var others = string.Join(' ', cluster.Nodes.Where(node => node != drained));
        Assert.Contains($"'skv cancel {drained}' takes it back", await RunAsync(door, 3, $"drain {others}"));

        Assert.StartsWith($"{id}", await RunAsync(door, 0, $"cancel {drained}"));

        Assert.Equal(
            new OperationAnswer.Refused("it was cancelled"),
            await asked.Extension.ChangeAsync(id, drain, TimeSpan.Zero));
        Assert.Matches($"{id}  drain {drained} +cancelled", await RunAsync(door, 0, "operations --all"));
        Assert.Contains($"{dead} cannot be reached", await RunAsync(door, 3, $"drain {drained}"));
        await RunAsync(door, 0, $"drain {dead} --wait");
        await UntilAsync(cluster, "the three others have all replicas", IsWhole, asked);

        static bool IsWhole(ClusterStatus status) =>
            status is { Nodes.Length: 3, RedundancyWarning: null, Operations: null }
            && status.Groups.All(group => group.Replicas.Length == 3);
    }

    [Fact]
    public async Task A_drain_of_a_node_that_has_just_handed_over_its_replicas_succeeds()
    {
        await using var cluster = await StartAsync("node.temporary = on");
        await using var door = await NodeListener.StartAsync(cluster[0].Extension);

        await cluster[1].StopAsync();
        await cluster.UntilAsync(new KvTestCondition("n2 is retired", async _ =>
            (await cluster[0].Extension.MetaAsync())!.Nodes.Count == 3 ? null : "it is a member"));

        await RunAsync(door, 0, "drain n2 --wait");
        Assert.Contains("n7 is not a node", await RunAsync(door, 3, "drain n7"), StringComparison.OrdinalIgnoreCase);
    }

    private static Task<KvTestCluster> StartAsync(string settings = "") => KvTestCluster.StartAsync(4, options =>
    {
        (options.Groups, options.Shards) = (4, 4);
        options.Config = ConfigurationFactory.ParseString(
            $"akka.loglevel = OFF\nsharded-kv {{\npeer.silence-max = 4s\n{settings}\n}}");
    });

    private static Task UntilAsync(
        KvTestCluster cluster, string what, Predicate<ClusterStatus> holds, KvTestNode? asked = null) =>
        cluster.UntilAsync(new KvTestCondition(what, async _ =>
        {
            var status = await (asked ?? cluster[0]).Extension.StatusAsync(TimeSpan.FromSeconds(1));
            return holds(status) ? null : Cli.Inspection.StatusTable.Of(status);
        }));

    /// <returns>The standard output, followed by the standard error.</returns>
    private static async Task<string> RunAsync(NodeListener door, int expectedCode, string line)
    {
        using var skv = new Skv();
        var (code, output, error) = await skv.RunAsync([.. line.Split(' '), "--address", door.Address.ToString()]);
        Assert.True(code == expectedCode, $"'skv {line}' ended with {code}: {output}{error}");
        return output + error;
    }
}
