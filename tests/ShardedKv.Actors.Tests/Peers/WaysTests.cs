using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Remote;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Peers;

/// <summary>How nodes reach each other where a firewall, a cut or an address is in the way.</summary>
public sealed class WaysTests
{
    private static readonly Key Key = Key.FromText("k");

    /// <summary>As behind a firewall that knows the ports of earlier releases.</summary>
    [Fact]
    public async Task Where_no_nodes_links_can_be_reached_Akka_Remote_carries_the_traffic_and_the_status_says_so()
    {
        var port = ClosedPort();
        await using var cluster = await TestCluster.StartAsync(2, groups: 1, settings: $"links.public-port = {port}", remoting: true);

        await WriteAndReadAsync(cluster);

        var status = await cluster[0].StatusAsync(TestCluster.Patience);
        Assert.All(status.Nodes, node => Assert.Matches($"Akka.Remote.* 127.0.0.1:{port}", node.Detour));
    }

    /// <summary>A relay is found sooner than Akka.Remote is tried.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public async Task Nodes_that_only_Akka_Remote_connects_do_not_stay_relayed()
    {
        await using var cluster = new TestCluster(3, 1, $"links.public-port = {ClosedPort()}", remoting: true);
        await cluster.StartAllAsync();
        await WriteAndReadAsync(cluster);

        await cluster.StopAsync(1);
        cluster.Start(1);

        await TestCluster.UntilAsync(async () =>
            await cluster[0].StatusAsync(TestCluster.Patience) is { LinkWarnings: null } status
            && status.Nodes.All(node => node.Reachable));
    }

    [Fact]
    public async Task Over_links_the_status_tells_of_no_detour()
    {
        await using var cluster = await TestCluster.StartAsync(2, groups: 1, remoting: true);

        await WriteAndReadAsync(cluster);

        Assert.All((await cluster[0].StatusAsync(TestCluster.Patience)).Nodes, node => Assert.Null(node.Detour));
    }

    /// <summary>What it cannot reach it warns of, and a node that is restarted cannot be reached for a moment.</summary>
    [Fact]
    public async Task Nodes_whose_links_answer_never_meet_through_Akka_Remote()
    {
        await using var cluster = new TestCluster(2, groups: 1, settings: "peer { hello-interval = 30s, silence-max = 90s }", remoting: true);
        cluster.Start(0);
        var met = new List<RemotingLifecycleEvent>();
        cluster.System(0).EventStream.Subscribe(cluster.System(0).ActorOf(Props.Create(() => new Listener(met))), typeof(AssociationEvent));
        cluster.Start(1);
        await cluster.ServingAsync(0);
        await WriteAndReadAsync(cluster);

        await cluster.StopAsync(1);

        Assert.Empty(met);
    }

    [Fact]
    public async Task After_a_cut_nodes_find_each_other_again_and_what_was_written_meanwhile()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups: 1, settings: "peer { silence-max = 1s, hello-interval = 200ms }");
        await WriteAndReadAsync(cluster);

        cluster.CutOff(2);
        Assert.IsType<Done>(await cluster.AskUntilDoneAsync(0, new Put(Key, "meanwhile"u8.ToArray())));
        Assert.True((await cluster.AskAsync(2, new Get(Key), TimeSpan.FromSeconds(2))).MaySendAgain, "a node that is cut off answered a linearizable read");
        cluster.Heal(2);

        Assert.Equal("meanwhile"u8.ToArray(), Assert.IsType<Found>(await cluster.AskUntilDoneAsync(2, new Get(Key))).Value.ToArray());
    }

    private sealed class Listener(List<RemotingLifecycleEvent> heard) : UntypedActor
    {
        protected override void OnReceive(object message) => heard.Add((RemotingLifecycleEvent)message);
    }

    private static int ClosedPort()
    {
        using var nobody = new TcpListener(IPAddress.Loopback, 0);
        nobody.Start();
        return ((IPEndPoint)nobody.LocalEndpoint).Port;
    }

    private static async Task WriteAndReadAsync(TestCluster cluster)
    {
        Assert.IsType<Done>(await cluster.AskUntilDoneAsync(0, new Put(Key, "v"u8.ToArray())));
        Assert.Equal("v"u8.ToArray(), Assert.IsType<Found>(await cluster.AskUntilDoneAsync(1, new Get(Key))).Value.ToArray());
    }
}
