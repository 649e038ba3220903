using Akka.Actor;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Nodes;

/// <summary>A node stops by the phases of Akka's CoordinatedShutdown, with the application's own tasks between its own.</summary>
public sealed class StopTests
{
    [Fact]
    public async Task Others_lead_before_services_are_unbound_and_the_node_serves_until_the_cluster_part_of_the_application_is_over()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups: 3);
        await TestCluster.UntilAsync(async () => (await LeadersAsync(cluster)).Contains("n1"));
        var key = Key.FromText("cart/17");
        var (leaders, last) = (new List<string?>(), default(KvReply));
        During(cluster.System(0), CoordinatedShutdown.PhaseServiceUnbind, () => TestCluster.UntilAsync(async () =>
        {
            leaders = await LeadersAsync(cluster);
            return !leaders.Contains(null);
        }));

        // Where sharded entities are handed off, with all that follows it.
        During(cluster.System(0), CoordinatedShutdown.PhaseClusterShutdown, async () => last = await cluster.AskAsync(0, new Put(key, "paid"u8.ToArray())));
        await cluster.StopAsync(0);

        Assert.DoesNotContain("n1", leaders);
        Assert.Equal(4, leaders.Count);
        Assert.IsType<Done>(last);
        Assert.Equal("paid"u8.ToArray(), Assert.IsType<Found>(await cluster.AskUntilDoneAsync(1, new Get(key))).Value.ToArray());
    }

    [Fact]
    public async Task What_a_node_is_asked_after_its_stop_it_refuses_at_once()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1);

        await cluster[0].StopAsync();

        Assert.Equal(new Unavailable("this node has stopped"), await cluster.AskAsync(0, new Get(Key.FromText("k"))));
        Assert.Equal("the node was stopped", await cluster[0].Ended);
    }

    /// <summary>25 s are for a hand-over and 10 s for closing. What is not finished by then is cut off.</summary>
    [Fact]
    public async Task Stores_have_time_of_their_own_to_close()
    {
        await using var cluster = new TestCluster(1, groups: 1);
        cluster.Start(0);

        Assert.Equal(TimeSpan.FromSeconds(35), CoordinatedShutdown.Get(cluster.System(0)).Timeout(CoordinatedShutdown.PhaseBeforeActorSystemTerminate));
    }

    private static void During(ActorSystem system, string phase, Func<Task> act) =>
        CoordinatedShutdown.Get(system).AddTask(phase, "application", async () =>
        {
            await act();
            return Akka.Done.Instance;
        });

    /// <summary>As the second node sees them; null where there is none.</summary>
    private static async Task<List<string?>> LeadersAsync(TestCluster cluster) =>
        [.. (await cluster[1].StatusAsync(TimeSpan.FromSeconds(1))).Groups.Select(group => group.LeaderNode)];
}
