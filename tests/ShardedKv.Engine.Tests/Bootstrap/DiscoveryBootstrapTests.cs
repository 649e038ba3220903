using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Bootstrap;

public sealed class DiscoveryBootstrapTests
{
    [Fact]
    public void Three_that_see_each_other_begin_at_once_with_the_same_first_nodes()
    {
        var world = new FormationWorld(seed: 1, total: 3, nodes: 3) { IsCalm = true };

        world.RunUntil(() => world.Decided.Count() == 3, seconds: 3);

        Assert.All(world.Decided, decided => Assert.Equal("n1 n2 n3", decided));
    }

    [Fact]
    public void Two_of_three_begin_without_the_third_which_joins_them_later()
    {
        var world = new FormationWorld(seed: 1, total: 3, nodes: 3) { IsCalm = true };
        world.Stop(2);

        world.RunFor(seconds: 9);
        Assert.Empty(world.Decided);
        Assert.Matches("host3:1.* 10 s.* n1, n2", world[0].WaitingFor);
        world.RunFor(seconds: 4);
        Assert.Equal(["n1 n2", "n1 n2"], world.Decided);

        world.Start(2);
        world.RunFor(seconds: 2);
        Assert.Equal(["n1 n2", "n1 n2", "n1 n2"], world.Decided.Select(decided => decided[..5]));
    }

    [Fact]
    public void The_founders_neither_count_a_read_only_node_nor_wait_for_it_and_it_learns_who_they_are()
    {
        var world = new FormationWorld(seed: 1, total: 3, nodes: 4, readOnly: 1) { IsCalm = true };

        world.RunUntil(() => world.Decided.Count() == 4, seconds: 3);

        Assert.All(world.Decided, decided => Assert.Equal("n2 n3 n4", decided));
    }

    [Theory, InlineData(1, 1, 1), InlineData(3, 3, 3), InlineData(3, 3, 2)]
    public void Read_only_nodes_make_up_no_majority_of_founders(int total, int nodes, int readOnly)
    {
        var world = new FormationWorld(seed: 1, total, nodes, readOnly) { IsCalm = true };

        world.RunFor(seconds: 60);

        Assert.Empty(world.Decided);
        Assert.Matches("voting nodes.*read-only", world[0].WaitingFor);
    }

    [Fact]
    public void A_minority_waits_for_ever_and_says_for_what()
    {
        var world = new FormationWorld(seed: 1, total: 5, nodes: 2) { IsCalm = true };

        world.RunFor(seconds: 600);

        Assert.Empty(world.Decided);
        Assert.Matches("n1, n2.* 5 .* 3", world[0].WaitingFor);
    }

    [Fact]
    public void More_nodes_than_were_stated_begin_one_cluster_too()
    {
        var world = new FormationWorld(seed: 1, total: 3, nodes: 4) { IsCalm = true };

        world.RunUntil(() => world.Decided.Count() == 4, seconds: 3);

        Assert.Single(world.Chosen);
    }

    [Fact]
    public void Nodes_that_came_back_elsewhere_find_each_other_before_they_begin()
    {
        var world = new FormationWorld(seed: 1, total: 3, nodes: 3) { IsCalm = true };
        world.RunUntil(() => world.Decided.Count() == 3, seconds: 3);

        world.MoveAll();
        world.RunUntil(() => world.Decided.Count() == 3, seconds: 3);

        Assert.All(world.Found, found => Assert.True(found.Count(node => node.Address.StartsWith("moved", StringComparison.Ordinal)) >= 2));
        Assert.All(world.Decided, decided => Assert.Equal("n1 n2 n3", decided));
    }

    /// <summary>As many new nodes as a first start has, beside a cluster: those whose lists have not come yet could begin another by the votes of those who only wait for an answer.</summary>
    [Fact]
    public void New_nodes_beside_a_cluster_join_it_in_whatever_order_they_hear_of_each_other()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var world = new FormationWorld(seed, total: 3, nodes: 6) { IsCalm = true };
            Array.ForEach([3, 4, 5], world.Stop);
            world.RunFor(seconds: 15);
            Assert.Equal(["n1 n2 n3", "n1 n2 n3", "n1 n2 n3"], world.Decided);

            world.IsSlow = true;
            Array.ForEach([3, 4, 5], world.Start);
            world.RunUntil(() => world.Decided.Count() == 6, seconds: 20);

            Assert.True(world.Decided.All(decided => decided.StartsWith("n1 n2 n3", StringComparison.Ordinal)), $"seed {seed}: {string.Join(" | ", world.Decided)}");
        }
    }

    [Fact]
    public void Who_has_promised_a_newer_ballot_refuses_an_older_proposal()
    {
        FirstNode[] nodes = [.. Enumerable.Range(1, 3).Select(number => new FirstNode(new NodeName($"n{number}"), default, $"host{number}:1"))];
        var now = new MonotonicTime(1);
        var newer = new Ballot(5, nodes[1].Name);
        var first = new DiscoveryBootstrap(nodes[0], total: 3, DiscoveryBootstrapRecord.None, isMember: false, now);
        first.Tick([nodes[1].Address], now);
        first.Handle(nodes[1], new DiscoveryBootstrapMessage.Greeting(3, [], IsAnswer: true), now);
        first.Handle(nodes[1], new DiscoveryBootstrapMessage.Prepare(newer), now);
        while (first.TryNextEffect(out _))
        {
        }

        first.Handle(nodes[2],
            new DiscoveryBootstrapMessage.Accept(new Proposal(new Ballot(4, nodes[2].Name), [nodes[2]])), now);

        Assert.True(first.TryNextEffect(out var effect));
        Assert.Equal(
            new DiscoveryBootstrapEffect.Send("host3:1", new DiscoveryBootstrapMessage.Refused(newer)), effect);
        Assert.False(first.TryNextEffect(out _));
    }

    /// <summary>Every node sees another set of the others, and another one each second. Letters are lost, late and doubled, nodes stop at any step and start again.</summary>
    [Theory]
    [InlineData(3), InlineData(4), InlineData(5)]
    [Trait("Category", "Long")]
    public void However_they_see_each_other_there_is_one_list_of_first_nodes_at_most_and_in_the_end_all_have_it(int total)
    {
        for (var seed = 0; seed < 150; seed++)
        {
            var world = new FormationWorld(seed, total, nodes: total);

            world.RunFor(seconds: 40);
            world.CalmDown();
            world.RunFor(seconds: 30);

            var begun = world.Decided.Count();
            Assert.True(begun == total, $"seed {seed}: {begun} of {total} have begun: {string.Join("; ", Enumerable.Range(0, total).Select(node => world[node].WaitingFor))}");
            Assert.True(world.Chosen.Count == 1, $"seed {seed}: {string.Join(" | ", world.Chosen)}");
        }
    }
}
