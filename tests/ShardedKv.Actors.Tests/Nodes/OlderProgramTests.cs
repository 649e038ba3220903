using ShardedKv.Actors.Status;
using ShardedKv.Actors.Tests.Members;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Tests.Nodes;

/// <summary>A node goes back to an older program after the cluster's feature level has risen above it.</summary>
public sealed class OlderProgramTests
{
    [Trait("Scenario", "41")]
    [Fact]
    public async Task A_node_whose_program_is_below_the_clusters_level_takes_no_part_and_says_so()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1);
        var state = (await cluster[0].MetaAsync())!;
        await cluster.StopAsync(0);
        using (var directory = DataDirectory.Open(cluster.DirectoryOf(0), MemberCluster.Node(0)))
        {
            directory.SaveMeta(MetaStateCodec.Encode(state with { Version = state.Version + 1, FeatureLevel = FeatureLevels.Known + 1 }));
        }

        cluster.Start(0);

        var reason =
            $"the cluster is at feature level {FeatureLevels.Known + 1}, but this version supports only levels up to "
            + $"{FeatureLevels.Known}: start n1 with the version that the other nodes run";
        Assert.Equal(new NodeHealth.NotServing(reason), await cluster[0].HealthAsync());
        Assert.Equal(new Unavailable(reason), await cluster.AskAsync(0, new Get(Key.FromText("k"))));
    }
}
