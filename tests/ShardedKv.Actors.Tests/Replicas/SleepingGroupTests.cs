using System.Diagnostics.Metrics;
using ShardedKv.Actors.Controller;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Tests.Replicas;

public sealed class SleepingGroupTests
{
    /// <summary>No node is reported lost for its silence, so only a request can wake a group whose leader is cut off.
    /// </summary>
    private const string Sleepy = "raft.sleep-after = 100ms, peer.silence-max = 5m, replace-after = off";

    private static readonly Key Name = Key.FromText("name");
    private static readonly Put Write = new(Name, "dave"u8.ToArray());

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_request_gets_a_new_leader_elected_when_a_sleeping_leader_is_cut_off(bool writes)
    {
        await using var cluster = await StartAsleepAsync(groups: 1);
        var leader = LeaderOf(cluster, 0);

        cluster.CutOff(leader);

        var reply = await cluster[(leader + 1) % 3].Store.AskAsync(writes ? Write : new Get(Name), TestCluster.Patience);
        Assert.IsType(writes ? typeof(Done) : typeof(Found), reply);
    }

    [Fact]
    public async Task A_node_that_is_reported_lost_is_replaced_as_leader_without_a_request()
    {
        await using var cluster = await StartAsleepAsync(groups: 1, "raft.sleep-after = 100ms, peer.silence-max = 3s");
        var leader = LeaderOf(cluster, 0);

        cluster.CutOff(leader);

        await TestCluster.UntilAsync(
            () => Task.FromResult(LeaderOf(cluster, (leader + 1) % 3) is >= 0 and var next && next != leader));
    }

    [Fact]
    public async Task A_group_stays_awake_until_its_last_key_has_expired()
    {
        await using var cluster = await StartAsleepAsync(groups: 1);

        await cluster.AskUntilDoneAsync(0, Write with { ExpiresAfter = TimeSpan.FromSeconds(3) });
        await TestCluster.UntilAsync(() => Task.FromResult(Sleeping(cluster) == 0));
        await TestCluster.UntilAsync(() => Task.FromResult(Sleeping(cluster) == 3));

        Assert.IsType<NotFound>(await cluster.AskAsync(0, new Get(Name) { Tier = ReadTier.Eventual }));
    }

    [Fact]
    public async Task A_shard_moves_between_sleeping_groups_and_they_sleep_again()
    {
        await using var cluster = await StartAsleepAsync(groups: 2);
        var place = cluster[0].Placement.Find(Name)!;

        var move = new Move(place.Shard, new GroupId(3 - place.Group.Value));
        Assert.IsType<OperationAnswer.Done>(await cluster[0].ChangeAsync(new(Guid.NewGuid()), move, TestCluster.Patience));
        await cluster.SettledAsync(0);

        Assert.IsType<Found>(await cluster.AskUntilDoneAsync(1, new Get(Name)));
        await TestCluster.UntilAsync(() => Task.FromResult(Sleeping(cluster) == 6));
    }

    [Fact]
    public async Task By_default_the_groups_of_a_small_cluster_stay_awake()
    {
        await using var cluster = await TestCluster.StartAsync(3, groups: 1);
        await cluster.AskUntilDoneAsync(0, Write);

        await Task.Delay(TimeSpan.FromSeconds(3));

        Assert.Equal(0, Sleeping(cluster));
    }

    private static async Task<TestCluster> StartAsleepAsync(int groups, string settings = Sleepy)
    {
        var cluster = await TestCluster.StartAsync(3, groups, settings);
        await cluster.AskUntilDoneAsync(0, Write);
        await TestCluster.UntilAsync(() => Task.FromResult(Sleeping(cluster) == 3 * groups && LeaderOf(cluster, 0) >= 0));
        return cluster;
    }

    private static int LeaderOf(TestCluster cluster, int asked) =>
        cluster[asked].Placement.Find(Name)?.Leader is { } leader ? int.Parse(leader.Node.Value[1..]) - 1 : -1;

    /// <summary>The replicas that sleep, on all nodes together.</summary>
    private static int Sleeping(TestCluster cluster)
    {
        var sum = 0.0;
        Meter[] meters = [.. Enumerable.Range(0, cluster.Nodes).Select(node => cluster[node].Meter)];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, listening) =>
        {
            if (instrument.Name == "shardedkv.group.sleeping" && meters.Contains(instrument.Meter))
            {
                listening.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, value, _, _) => sum += value);
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => sum += value);
        listener.Start();
        listener.RecordObservableInstruments();
        return (int)sum;
    }
}
