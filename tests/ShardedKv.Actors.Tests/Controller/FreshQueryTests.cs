using ShardedKv.Actors.Controller;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Actors.Tests.Controller;

/// <summary>The latest configuration, asked for at a node that hears nobody while the others publish the next one.</summary>
[Trait("Category", "Long")]
public sealed class FreshQueryTests
{
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(1);

    [Trait("Scenario", "Controller.FreshQuery")]
    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task A_deaf_node_does_not_tell_an_old_latest_configuration_and_tells_the_new_one_once_it_hears(bool leadsMetaGroup)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 4, groups: 1, first: 3, settings: "peer { silence-max = 2s, hello-interval = 200ms }");
        var before = await cluster.MetaAsync(3, state => state.Nodes.Count == 4 && !state.Configurations.IsEmpty);
        var deaf = leadsMetaGroup ? await LeaderAsync(cluster) : 3;
        var hearing = (deaf + 1) % 3;

        cluster.CutOff(deaf);

        // Now it still believes that it leads, or knows who does.
        Assert.IsType<MetaConfirmation.NotConfirmed>(await cluster[deaf].ConfirmedMetaAsync(Moment));
        var joined = Assert.IsType<OperationAnswer.Done>(await cluster[hearing].ChangeAsync(
            new RequestId(Guid.NewGuid()), new Join([[.. Others(deaf)]]), TestCluster.Patience));

        Assert.True(joined.Number > before.LastConfiguration().Number);
        Assert.Equal(joined.Number, await LatestAsync(cluster, hearing));
        Assert.IsType<MetaConfirmation.NotConfirmed>(await cluster[deaf].ConfirmedMetaAsync(Moment));
        Assert.Equal(before.LastConfiguration().Number, (await cluster[deaf].MetaAsync())!.LastConfiguration().Number);

        cluster.Heal(deaf);
        Assert.Equal(joined.Number, await LatestAsync(cluster, deaf));
    }

    private static async Task<ConfigNumber> LatestAsync(TestCluster cluster, int node) =>
        Assert.IsType<MetaConfirmation.Confirmed>(await cluster[node].ConfirmedMetaAsync(TestCluster.Patience)).State.LastConfiguration().Number;

    private static IEnumerable<NodeName> Others(int deaf) => Enumerable.Range(0, 3).Where(node => node != deaf).Select(Name);

    private static NodeName Name(int node) => new($"n{node + 1}");

    private static async Task<int> LeaderAsync(TestCluster cluster)
    {
        string? leader = null;
        await TestCluster.UntilAsync(async () =>
        {
            var status = await cluster[0].StatusAsync(TimeSpan.FromSeconds(1));
            return (leader = status.Groups.FirstOrDefault(group => group.Group == MetaState.MetaGroup.Value)?.LeaderNode) is not null;
        });
        return int.Parse(leader!.AsSpan(1)) - 1;
    }
}
