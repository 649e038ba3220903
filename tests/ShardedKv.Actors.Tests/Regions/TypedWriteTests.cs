using ShardedKv.Core.Keys;

namespace ShardedKv.Actors.Tests.Regions;

/// <summary>Typed writes at a real region, which retries them without a request ID.</summary>
public sealed class TypedWriteTests
{
    [Fact]
    public async Task Increments_that_are_under_way_when_their_leader_is_cut_off_are_each_applied_once()
    {
        const int Callers = 16, IncrementsEach = 20;
        await using var cluster = await TestCluster.StartAsync(3, groups: 1);
        var key = Key.FromText("count");
        await cluster[0].Store.WithTimeout(TestCluster.Patience).PutAsync("count", 0);
        await TestCluster.UntilAsync(() => Task.FromResult(cluster[0].Placement.Find(key)?.Leader is not null));
        var leader = int.Parse(cluster[0].Placement.Find(key)!.Leader!.Node.Value[1..]) - 1;
        var store = cluster[(leader + 1) % 3].Store.WithTimeout(TestCluster.Patience);

        var sums = await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Task.Run(IncrementAsync)));

        Assert.Equal(Enumerable.Range(1, Callers * IncrementsEach), sums.SelectMany(own => own).Order());
        Assert.Equal(Callers * IncrementsEach, await store.GetAsync<int>("count"));

        async Task<List<int>> IncrementAsync()
        {
            List<int> own = [];
            while (own.Count < IncrementsEach)
            {
                own.Add((int)await store.IncrementAsync("count"));
                if (own[^1] == Callers * IncrementsEach / 2)
                {
                    cluster.CutOff(leader);
                }
            }

            return own;
        }
    }
}
