using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Nodes;
using ShardedKv.Actors.Status;
using ShardedKv.Actors.Tests.Members;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Tests.Nodes;

/// <summary>What a node does when its own directory refuses a change, and when its actor fails.</summary>
public sealed class NodeFailureTests
{
    [Fact]
    public async Task A_node_whose_disk_refuses_a_new_replica_serves_the_others_and_begins_it_once_there_is_room()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups: 1);
        Placement joined;
        using (new RefusedManifest(cluster.DirectoryOf(2)))
        {
            joined = await MemberCluster.JoinAsync(cluster, [0, 1, 2]);
            await cluster.MetaAsync(2, state => state.Placements.ContainsKey(joined.Group));

            await MemberCluster.WriteAsync(cluster, 30, "meanwhile", 2);
            Assert.Equal(["g0", "g1"], Groups(cluster));
        }

        await TestCluster.UntilAsync(() => Task.FromResult(Groups(cluster).Contains($"{joined.Group}")));
        await cluster.ServingAsync(2);
    }

    [Fact]
    public async Task A_node_whose_actor_fails_ends_for_good_says_so_and_answers_every_request()
    {
        await using var cluster = await TestCluster.StartAsync(1, groups: 1);
        var guarded = await cluster.System(0).ActorSelection($"/system/{NodeActor.ActorName}").ResolveOne(TestCluster.Patience);

        // A mistake of the program's: the replica that is here is an older one.
        guarded.Tell(new JournalRemoved(MetaState.MetaGroup, new ReplicaId(99), null));

        var reason = await cluster[0].Ended.WaitAsync(TestCluster.Patience);
        Assert.Matches(
            "^the node has failed and cannot serve requests until its process is restarted: r1 of g0 is hosted",
            reason);
        Assert.Equal(new NodeHealth.NotServing(reason), await cluster[0].HealthAsync());
        Assert.Equal(new Unavailable(reason), await cluster.AskAsync(0, new Get(Key.FromText("k"))));

        // Its directory is free for the next process, and the next life has all its replicas.
        await cluster.StopAsync(0);
        cluster.Start(0);
        await cluster.ServingAsync(0);
    }

    private static IEnumerable<string> Groups(TestCluster cluster) => cluster.StoresOf(2).Select(store => store.Split('-')[0]).Order();
}
