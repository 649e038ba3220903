using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Simulation.Nodes;
using ShardedKv.Simulation.Scenarios;

namespace ShardedKv.Simulation.Tests;

/// <summary>Three nodes with the default times, and client nodes that are 150 ms from all of them.</summary>
public sealed class DistanceTests
{
    private const int Client = LinkProfile.RegionsOfNodes;

    private static readonly TimeSpan DefaultDeadline = TimeSpan.FromSeconds(10);

    /// <summary>They are spread over all 64 shards.</summary>
    private static readonly Key[] Keys = [.. Enumerable.Range(0, 300).Select(number => Key.FromText($"k{number}"))];

    /// <summary>A member that loses its lease ends the world with a violation.</summary>
    [Theory]
    [InlineData(150, 15), InlineData(2, 2)]
    public void A_crash_of_the_meta_groups_leader_costs_no_lease(int betweenNodes, int crashes)
    {
        var members = new FailoverProfile(Members: 2, Timeout: 2_500, SparesMembers: true);
        var world = new World(ScenarioOf(betweenNodes) with { Failover = members, Duration = TimeSpan.Zero }, null);
        world.Run();

        for (var crash = 0; crash < crashes; crash++)
        {
            var leader = Leader();
            leader.Crash();
            world.Time.RunUntil(world.Time.Now + TimeSpan.FromSeconds(3), () => false);
            Assert.NotSame(leader, Leader());
            leader.Start();
            world.Time.RunUntil(world.Time.Now + TimeSpan.FromMilliseconds(3_017), () => false);
        }

        SimulatedNode Leader() =>
            world.Nodes.Single(node => node.Find(MetaState.MetaGroup)?.Status.Role == ReplicaRole.Leader);
    }

    [Theory]
    [InlineData(150), InlineData(2)]
    public void Rival_transactions_over_all_shards_finish_within_the_default_deadline(int betweenNodes)
    {
        var world = new ScriptedWorld(ScenarioOf(betweenNodes) with { Shards = 64 });
        var counting = new Transaction([], [.. Keys.Select(key => new Increment(key))], []);
        world.Pass(TimeSpan.FromSeconds(5));
        Assert.IsType<TransactionDone>(world.Ask(counting, Client));

        var calls = new[] { Client, Client, Client + 1 }.Select(region => world.Begin(counting, region)).ToList();

        Assert.True(world.Within(DefaultDeadline, () => calls.TrueForAll(call => call.HasEnded)));
        var counts = calls.Select(call => Assert.IsType<TransactionDone>(call.Told).Replies
            .Select(reply => ((Counted)reply).Value).Distinct().Single());
        Assert.Equal([2, 3, 4], counts.Order());
    }

    private static Scenario ScenarioOf(int betweenNodes)
    {
        var scenario = LinkWorlds.Of(seed: 36) with { Replicas = 3, Spares = 0, Failover = null };
        int[] zones = [0, 1, 3, 0, 1, LinkProfile.FarZone, LinkProfile.FarZone];
        return scenario with
        {
            Links = new([.. zones], TimeSpan.FromMilliseconds(betweenNodes), TimeSpan.FromMilliseconds(150)),
            Mixed = scenario.Mixed! with { RaiseAt = null },
        };
    }
}
