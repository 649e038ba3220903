using Akka.Actor;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Tests.Members;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Nodes;

/// <summary>A data directory is a node's identity. Two processes with the same one are told apart from one that has moved.</summary>
[Trait("Category", "Long")]
public sealed class CopiedNodeTests
{
    [Fact]
    public async Task A_copy_that_is_started_beside_its_original_is_refused_by_name_and_takes_nobodys_place_when_that_one_stops()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await cluster.StopAsync(1);
        var start = cluster.CopyOf(1);
        cluster.Start(1);
        await cluster.ServingAsync(1);
        var address = (await cluster[0].MetaAsync())!.Nodes[MemberCluster.Node(1)].Address;

        var copy = start();

        await TestCluster.UntilAsync(async () => ReasonOf(await copy.HealthAsync()).Contains("a copy of the same data directory", StringComparison.Ordinal));
        var reason = ReasonOf(await copy.HealthAsync());
        Assert.Contains(address, reason, StringComparison.Ordinal);
        Assert.Equal(new Unavailable(reason), await copy.Region.Ask<KvReply>(MemberCluster.PutOf("k", "v"), TestCluster.Patience));
        await MemberCluster.WriteAsync(cluster, 30, "new", 0, 1, 2);

        await cluster.StopAsync(1);
        await MemberCluster.ReadAsync(cluster, 30, "new", 0, 2);
        await MemberCluster.StatusAsync(cluster, 0, status => status.Nodes.Where(node => node.Reachable).Select(node => node.Name).SequenceEqual(["n1", "n3"]));
        Assert.Equal(reason, ReasonOf(await copy.HealthAsync()));
    }

    [Fact]
    public async Task A_node_that_has_moved_takes_part_again_with_the_replicas_that_it_had()
    {
        await using var cluster = await TestCluster.StartAsync(3, settings: "replace-after = off");
        var before = (await cluster[0].MetaAsync())!;
        await cluster.StopAsync(1);
        cluster.Move(1);
        cluster.Start(1);
        var after = await cluster.MetaAsync(0, state => state.Nodes[MemberCluster.Node(1)].Address != before.Nodes[MemberCluster.Node(1)].Address);
        await cluster.ServingAsync(1);

        // Two of three are a majority only if the one that has moved is heard.
        await cluster.StopAsync(2);

        await MemberCluster.WriteAsync(cluster, 30, "new", 0, 1);
        await MemberCluster.ReadAsync(cluster, 30, "new", 0, 1);
        Assert.Equal(before.Placements.Values.SelectMany(placement => placement.Replicas), after.Placements.Values.SelectMany(placement => placement.Replicas));
    }

    private static string ReasonOf(NodeHealth health) => (health as NodeHealth.NotServing)?.Reason ?? "";
}
