using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Balancing;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Controller;

public sealed class BalancerTests
{
    private const int HalfAnHour = 1_800;

    [Theory]
    [InlineData(3, 3, 64), InlineData(3, 3, 4_096), InlineData(5, 5, 64), InlineData(3, 12, 64), InlineData(9, 9, 256)]
    public void Four_fifths_of_the_load_on_one_node_are_spread_within_two_minutes(int nodes, int groups, int shards)
    {
        var cluster = Skewed(new WeighedCluster(nodes, groups, shards), nodes, groups);

        Assert.Empty(cluster.Pass(seconds: 30));
        Assert.NotEmpty(cluster.Pass(seconds: 90));

        Assert.False(cluster.Weights.Load.Exceeds(0.25));
        Assert.Empty(cluster.Pass(seconds: shards > 256 ? 60 : HalfAnHour));
        Assert.Equal("The load and the data are balanced.", cluster.Balancer.State);
    }

    [Theory, InlineData(true, "Moving the leader of g0 to n1"), InlineData(false, "Moving shards s0, ")]
    public void Leaders_move_first_unless_they_are_to_stay_and_each_move_says_why(bool movesLeaders, string what)
    {
        var cluster = new WeighedCluster(3, 9, 45, movesLeaders) { Rate = shard => shard % 3 == 0 ? 80 : 10 };

        var reason = cluster.Pass(seconds: 33)[0].Reason;

        Assert.StartsWith(what, reason, StringComparison.Ordinal);
        Assert.EndsWith("n0 leads 1,200 requests/s and the average node 500.", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Bursts_that_are_shorter_than_the_pause_move_nothing()
    {
        var cluster = new WeighedCluster(3, 3, 64);
        for (var burst = 0; burst < 10; burst++)
        {
            Assert.Empty(Skewed(cluster, 3, 3).Pass(seconds: 27));
            cluster.Rate = _ => 100;
            Assert.Empty(cluster.Pass(seconds: 3));
        }
    }

    [Fact]
    public void A_single_hot_shard_is_not_passed_around_and_a_light_load_is_left_alone()
    {
        var cluster = new WeighedCluster(3, 3, 64) { Rate = shard => shard == 0 ? 10_000 : 10 };
        Assert.Empty(cluster.Pass(HalfAnHour));
        Assert.StartsWith("No move would help, although n0 leads", cluster.Balancer.State, StringComparison.Ordinal);

        cluster.Rate = shard => shard % 3 == 0 ? 20 : 0;
        Assert.Empty(cluster.Pass(HalfAnHour));
    }

    [Fact]
    public void Shards_that_were_moved_by_hand_stay()
    {
        var cluster = Skewed(new WeighedCluster(3, 3, 64), 3, 3);
        cluster.Pinned.UnionWith([new(0), new(3), new(6)]);

        var moved = cluster.Pass(seconds: 120).OfType<BalanceMove.OfShards>().SelectMany(move => move.Shards).ToList();

        Assert.NotEmpty(moved);
        Assert.Empty(moved.Intersect(cluster.Pinned));
    }

    [Theory, InlineData(3, false), InlineData(6, true)]
    public void Large_shards_are_spread_if_not_every_node_has_all_of_them(int nodes, bool moves)
    {
        var cluster = new WeighedCluster(nodes, nodes, 60) { Bytes = shard => shard % nodes == 0 ? 1L << 30 : 1 << 20 };

        var made = cluster.Pass(seconds: 120);

        Assert.Equal(moves, made.Count > 0);
        Assert.All(made, move => Assert.Contains(" MiB and the average node ", move.Reason, StringComparison.Ordinal));
        Assert.False(cluster.Weights.Size.Exceeds(0.25));
        Assert.Empty(cluster.Pass(HalfAnHour));
    }

    [Fact]
    [Trait("Category", "Long")]
    public void Any_steady_load_and_sizes_come_to_rest_even_with_noise()
    {
        for (var seed = 0; seed < 40; seed++)
        {
            var random = new Random(seed);
            var nodes = random.Next(3, 8);
            var rates = Enumerable.Range(0, 48).Select(_ => 10 / Math.Pow(random.NextDouble() + 0.02, 2)).ToArray();
            var bytes = Enumerable.Range(0, 48).Select(_ => (long)(1e8 / (random.NextDouble() + 0.01))).ToArray();
            var cluster = new WeighedCluster(nodes, nodes * random.Next(1, 3), 48)
            {
                Rate = shard => rates[shard] * (0.95 + (0.1 * random.NextDouble())),
                Bytes = shard => bytes[shard],
            };

            cluster.Pass(2 * HalfAnHour);

            Assert.True(cluster.Pass(HalfAnHour) is [], $"seed {seed} still moves");
        }
    }

    [Fact]
    public void Leaders_are_not_spread_by_their_number_onto_a_node_that_would_become_the_busiest()
    {
        var cluster = new WeighedCluster(3, 6, 6) { Rate = shard => shard switch { 0 => 900, 4 => 1, _ => 300 } };

        var overloads = cluster.Balancer.Overloads(cluster.Weights)!;

        Assert.True(overloads(new GroupId(1), new NodeName("n0")));
        Assert.False(overloads(new GroupId(4), new NodeName("n0")));
        Assert.False(overloads(new GroupId(3), new NodeName("n2")));
    }

    [Fact]
    public void A_move_by_hand_is_remembered_past_the_list_of_operations_until_a_group_joins()
    {
        var fleet = new Fleet(nodes: 3, groups: 3);
        Run(new Move(new ShardId(0), new GroupId(2)));
        for (var turn = 0; turn <= OperationRules.FinishedMax; turn++)
        {
            Run(new Move(new ShardId(1), new GroupId(1 + (turn % 2))) { Reason = "why", Others = [new(2)] });
        }

        var stored = MetaStateCodec.Decode(MetaStateCodec.Encode(fleet.State));
        Assert.Equal([new ShardId(0)], PinnedShards.Of(stored));
        Assert.Equal([2, 1, 1], stored.LastConfiguration().Shards.Select(shard => shard.Group.Value));
        Assert.Equal("why", Assert.IsType<Move>(stored.Operations[^1].Body).Reason);

        Run(new JoinAuto(1, 3));
        Assert.Empty(PinnedShards.Of(fleet.State));

        void Run(OperationBody operation)
        {
            fleet.Submit(operation);
            fleet.Run();
        }
    }

    /// <summary>The bytes are fixed: meta groups have stored them.</summary>
    [Fact]
    public void Stored_pinned_shards_and_moves_of_the_balancer_are_read_and_written_unchanged()
    {
        var fleet = new Fleet(nodes: 3, groups: 3);
        byte[] stored = [.. MetaStateCodec.Encode(fleet.State), .. Convert.FromHexString("c201" + "02" + "0002")];
        var state = MetaStateCodec.Decode(stored);

        Assert.Equal([new ShardId(0), new ShardId(2)], PinnedShards.Of(state));
        Assert.Equal(stored, MetaStateCodec.Encode(state));

        fleet.Submit(new Move(new ShardId(1), new GroupId(3)) { Reason = "why", Others = [new(2)] });
        Assert.Contains(
            "0801" + "1003" + "1a03776879" + "220102",
            Convert.ToHexStringLower(MetaStateCodec.Encode(fleet.State)),
            StringComparison.Ordinal);
    }

    /// <summary>The first node leads the shards that get four fifths of the requests.</summary>
    private static WeighedCluster Skewed(WeighedCluster cluster, int nodes, int groups)
    {
        cluster.Rate = shard => shard % groups % nodes == 0 ? 400 : 100.0 / (nodes - 1);
        return cluster;
    }
}
