using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Regions;

/// <summary>A single poll, as HTTP clients and actors send it, at a node that cannot reach the others.</summary>
public sealed class CutOffPollTests
{
    [Fact]
    [Trait("Category", "Long")]
    public async Task It_is_not_told_that_nothing_has_changed()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, groups: 1);
        Assert.IsType<Done>(await cluster.AskUntilDoneAsync(0, new Put(Key.FromText("leader"), default)));
        var watch = new Watch(KeyRange.All);
        var begun = Assert.IsType<Watched>(await cluster.AskUntilDoneAsync(0, watch)).Next;

        cluster.CutOff(0);
        var reply = await cluster.AskAsync(0, watch with { From = begun }, TimeSpan.FromSeconds(10));

        Assert.IsType<Unavailable>(reply);
    }
}
