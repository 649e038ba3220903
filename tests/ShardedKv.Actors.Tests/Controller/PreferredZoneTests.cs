namespace ShardedKv.Actors.Tests.Controller;

public sealed class PreferredZoneTests
{
    /// <summary>Each node is a zone with the node's name.</summary>
    [Fact]
    public async Task The_preferred_zone_comes_to_lead_every_group_and_the_meta_group()
    {
        await using var cluster = await TestCluster.StartAsync(
            nodes: 3, groups: 2, "node.zone = ${sharded-kv.node.name}\npreferred-leader-zone = n3");

        await TestCluster.UntilAsync(async () =>
        {
            var status = await cluster[0].StatusAsync(TimeSpan.FromSeconds(2));
            return status.Groups.Count(group => group.LeaderNode == "n3") == 3;
        });
    }
}
