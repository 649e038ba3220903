using System.Globalization;
using System.Text;
using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Nodes;

/// <summary>An application on Akka.Cluster. What runs in an actor system that the others have given up runs elsewhere by then: it may write no more, though it reaches the store.</summary>
public sealed class FencingTests
{
    private const string QuickMembers = """
        akka.actor.provider = cluster
        akka.cluster { gossip-interval = 100ms, leader-actions-interval = 100ms, periodic-tasks-initial-delay = 100ms }
        """;

    private static readonly Key Count = Key.FromText("count");

    [Fact]
    public async Task A_node_that_another_member_has_quarantined_writes_no_more_and_all_that_was_acknowledged_stays()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups: 1, akka: "akka.actor.provider = cluster");
        var underway = new TaskCompletionSource();
        var writing = CountUntilRefusedAsync(cluster, node: 2, underway);
        await underway.Task.WaitAsync(TestCluster.Patience);

        // As Akka.Remote does when a watch cannot reach the other side any more, and Akka.Cluster with a member that was downed.
        ((RemoteActorRefProvider)((ExtendedActorSystem)cluster.System(0)).Provider).Quarantine(AddressOf(cluster, 2), AddressUidExtension.Uid(cluster.System(2)));

        var (acknowledged, tried, refusal) = await writing;
        var other = AddressOf(cluster, 0);
        Assert.Matches($"quarantined.* {other.Host}:{other.Port},", refusal);
        Assert.Equal(new NodeHealth.NotServing(refusal), await cluster[2].HealthAsync());
        Assert.Equal(refusal, (await cluster[1].StatusAsync(TestCluster.Patience)).Nodes.Single(node => node.Name == "n3").Fault);

        // Two of three are a majority only if the replica of the quarantined node goes on.
        await cluster.StopAsync(0);
        Assert.InRange(await ReadAsync(cluster, node: 1), acknowledged, tried);
        Assert.IsType<Core.Requests.Done>(await cluster.AskUntilDoneAsync(1, Put(0)));
    }

    [Fact]
    public async Task A_member_that_is_downed_writes_no_more_while_its_actor_system_ends()
    {
        await using var cluster = await TestCluster.StartAsync(2, groups: 1, akka: QuickMembers);
        await JoinAsync(cluster, 0, 0);
        await JoinAsync(cluster, 1, 0);
        var last = new TaskCompletionSource<(KvReply Reply, NodeHealth Health)>();
        CoordinatedShutdown.Get(cluster.System(1)).AddTask(CoordinatedShutdown.PhaseServiceStop, "last-words", async () =>
        {
            last.SetResult((await cluster.AskAsync(1, Put(1)), await cluster[1].HealthAsync()));
            return Akka.Done.Instance;
        });

        Cluster.Get(cluster.System(0)).Down(AddressOf(cluster, 1));

        var (reply, health) = await last.Task.WaitAsync(TestCluster.Patience);
        var refusal = Assert.IsType<Unavailable>(reply).Reason;
        Assert.StartsWith("Akka.Cluster has downed this node, ", refusal, StringComparison.Ordinal);
        Assert.Equal(new NodeHealth.NotServing(refusal), health);
    }

    /// <summary>Who leaves in order quarantines nobody, and is not quarantined.</summary>
    [Fact]
    public async Task A_member_that_is_restarted_and_those_that_see_it_go_serve_their_applications()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups: 1, akka: QuickMembers);
        foreach (var node in Enumerable.Range(0, 3))
        {
            await JoinAsync(cluster, node, 0);
        }

        await cluster.StopAsync(0);
        cluster.Start(0);
        await JoinAsync(cluster, 0, 1);
        await cluster.ServingAsync(0);

        Assert.All(
            await Task.WhenAll(Enumerable.Range(0, 3).Select(node => cluster.AskUntilDoneAsync(node, Put(node)))),
            reply => Assert.IsType<Core.Requests.Done>(reply));
        Assert.All((await cluster[0].StatusAsync(TestCluster.Patience)).Nodes, node => Assert.Null(node.Fault));
    }

    private static Task JoinAsync(TestCluster cluster, int node, int member) =>
        Cluster.Get(cluster.System(node)).JoinAsync(AddressOf(cluster, member)).WaitAsync(TestCluster.Patience);

    /// <summary>One number after the other. No actor here writes to another node: that the others have given this one up it hears from the store.</summary>
    private static async Task<(int Acknowledged, int Tried, string Refusal)> CountUntilRefusedAsync(TestCluster cluster, int node, TaskCompletionSource underway)
    {
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        for (var (acknowledged, tried) = (0, 1); ; tried++)
        {
            patience.Token.ThrowIfCancellationRequested();
            switch (await cluster.AskAsync(node, Put(tried), TimeSpan.FromSeconds(1)))
            {
                case Core.Requests.Done:
                    acknowledged = tried;
                    underway.TrySetResult();
                    break;
                case Unavailable { Reason: var reason } when reason.Contains("quarantined", StringComparison.Ordinal):
                    return (acknowledged, tried, reason);
            }
        }
    }

    private static Put Put(int number) => new(Count, Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture)));

    private static async Task<int> ReadAsync(TestCluster cluster, int node) =>
        int.Parse(Assert.IsType<Found>(await cluster.AskUntilDoneAsync(node, new Get(Count))).Value.Span, CultureInfo.InvariantCulture);

    private static Address AddressOf(TestCluster cluster, int node) => ((ExtendedActorSystem)cluster.System(node)).Provider.DefaultAddress;
}
