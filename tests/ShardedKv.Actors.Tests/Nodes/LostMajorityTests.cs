using ShardedKv.Actors.Status;
using ShardedKv.Actors.Tests.Members;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Nodes;

/// <summary>Two of three nodes come back with empty disks. What they held cannot be known any more without an operator.</summary>
[Trait("Category", "Long")]
public sealed class LostMajorityTests
{
    /// <param name="survivor">n1 is the node that would make a cluster.</param>
    [Trait("Scenario", "51")]
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Nobody_makes_another_cluster_or_is_ready_and_the_survivor_keeps_its_data(int survivor)
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await MemberCluster.WriteAsync(cluster, 10, "old", 0, 1, 2);
        var before = (await cluster[survivor].MetaAsync())!.Cluster;
        int[] lost = [.. Enumerable.Range(0, 3).Where(node => node != survivor)];
        foreach (var node in lost)
        {
            await cluster.StopAsync(node);
            Directory.Delete(cluster.DirectoryOf(node), recursive: true);
        }

        Array.ForEach(lost, cluster.Start);

        foreach (var node in lost)
        {
            var known = await cluster.MetaAsync(node, state => !state.Configurations.IsEmpty);
            Assert.Equal(before, known.Cluster);
        }

        for (var node = 0; node < 3; node++)
        {
            var status = await MemberCluster.StatusAsync(cluster, node, status => status.Shards.All(shard => shard.State == "Leaderless"));
            Assert.Equal(before.Value, status.Cluster);
            Assert.IsType<NodeHealth.NotServing>(await cluster[node].HealthAsync());
            var write = await cluster.AskAsync(node, MemberCluster.PutOf("k", "v"), TimeSpan.FromSeconds(2));
            Assert.Contains("nothing was done", Assert.IsType<Unavailable>(write).Reason, StringComparison.Ordinal);
        }

        // By its own copy, which says what it has.
        Assert.IsType<Found>(await cluster.AskAsync(survivor, new Get(Key.FromText("key/0")) { Tier = ReadTier.Eventual }));

        await RecoverAsync(cluster, survivor, lost);
    }

    /// <summary>The empty nodes are running all the while, and join once the survivor has recovered.</summary>
    private static async Task RecoverAsync(TestCluster cluster, int survivor, int[] lost)
    {
        var (wait, at) = (TimeSpan.FromSeconds(60), cluster[survivor].Operator);
        Assert.IsType<RecoveryAnswer.Refused>(await cluster[lost[0]].Operator.PlanRecoveryAsync(wait));
        var plan = Assert.IsType<RecoveryAnswer.Planned>(await at.PlanRecoveryAsync(wait)).Plan;
        Assert.Equal(lost.Select(node => $"n{node + 1}"), plan.LostNodes.Select(node => node.Value));
        Assert.IsType<RecoveryAnswer.Refused>(await at.RecoverAsync(plan with { ShardsAtRisk = [] }, wait));

        var answer = await at.RecoverAsync(plan, wait);
        Assert.True(answer is RecoveryAnswer.Recovered, $"{answer}");

        await cluster.MetaAsync(lost[0], state => state.Placements.Values.All(placed => placed.Replicas.Length == 3)
            && state.Recovery is not null);
        Assert.IsType<Found>(await cluster.AskAsync(survivor, new Get(Key.FromText("key/0"))));
    }
}
