using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Tests.Members;

namespace ShardedKv.Engine.Tests.Deployments;

/// <summary>The steps of temporary nodes towards their last restore point, and the limits of each wait.</summary>
public sealed class LastPointGateTests
{
    private readonly Fleet fleet = new(nodes: 3, groups: 1);
    private NodeInFleet node = null!;

    private LastPointStep Step =>
        node.Effects.OfType<ClusterEffect.AnnounceLastPoint>().LastOrDefault()?.Step ?? LastPointStep.None;

    private int Attempts => node.Effects.OfType<ClusterEffect.TakeLastPoint>().Count();

    private (bool MustWait, bool HasLastPoint) Decision =>
        (node.Node.Departure.MustWait, node.Node.Departure.HasLastPoint);

    [Fact]
    public void Nodes_wait_for_all_applications_then_for_all_refusals_and_then_for_the_point()
    {
        StopAll();
        Assert.Equal((LastPointStep.Finished, (true, false)), (Step, Decision));

        OthersAre(LastPointStep.Finished);
        Assert.Equal((LastPointStep.Closed, 0), (Step, Attempts));

        OthersAre(LastPointStep.Closed);
        Assert.Equal((1, (true, false)), (Attempts, Decision));

        End(isPublished: true);
        Assert.Equal((LastPointStep.Published, (true, true)), (Step, Decision));

        OthersAre(LastPointStep.Published);
        Assert.Equal((1, (false, true)), (Attempts, Decision));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Only_one_node_takes_the_point_and_the_others_learn_its_outcome(bool isPublished)
    {
        StopAll(number: 2);
        OthersAre(LastPointStep.Closed);
        Assert.Equal((0, (true, false)), (Attempts, Decision));

        OthersAre(isPublished ? LastPointStep.Published : LastPointStep.Failed);

        Assert.Equal((0, (false, isPublished)), (Attempts, Decision));
    }

    [Fact]
    public void A_point_that_began_before_a_node_refused_writes_is_taken_again()
    {
        StopAll();
        OthersAre(LastPointStep.Finished);
        node.Pass(3);
        Assert.Equal(1, Attempts);

        OthersAre(LastPointStep.Closed);
        End(isPublished: true);

        Assert.Equal((2, LastPointStep.Closed), (Attempts, Step));
    }

    [Fact]
    public void Nodes_that_never_answer_delay_the_point_and_leave_the_problem_in_the_log()
    {
        StopAll();

        node.Pass(13 + 3);
        End(isPublished: true);

        Assert.Equal((1, (false, false)), (Attempts, Decision));
        Assert.NotNull(node.Node.Departure.Problem);
    }

    [Theory, InlineData(3, 0), InlineData(0, 25)]
    public void A_target_that_fails_or_hangs_does_not_keep_the_node_for_ever(int failures, int seconds)
    {
        StopAll();
        OthersAre(LastPointStep.Refusing);
        for (var failure = 0; failure < failures; failure++)
        {
            Assert.True(Decision.MustWait);
            End(isPublished: false);
        }

        node.Pass(seconds);

        Assert.Equal((LastPointStep.Failed, (false, false)), (Step, Decision));
    }

    [Fact]
    public void No_point_is_tried_without_a_majority()
    {
        fleet.Away("n2", TimeSpan.FromSeconds(1));
        fleet.Away("n3", TimeSpan.FromSeconds(1));
        Stop(number: 1, "n1");

        node.Pass(3);

        Assert.Equal((LastPointStep.Finished, (false, false)), (Step, Decision));
    }

    [Fact]
    public void A_node_whose_groups_keep_their_majority_refuses_nothing_even_if_its_hand_over_fails()
    {
        fleet.Add(4);
        Stop(number: 1, "n1");

        node.Pass(25);

        Assert.Equal((LastPointStep.Finished, (false, false)), (Step, Decision));
    }

    [Fact]
    public void A_majority_that_stops_refuses_nothing_while_it_hands_over()
    {
        Stop(number: 1, "n1", "n2");

        OthersAre(LastPointStep.Finished);

        Assert.Equal((LastPointStep.Finished, (true, false)), (Step, Decision));
    }

    [Fact]
    public void A_node_that_stays_refuses_writes_only_while_another_has_closed()
    {
        node = new NodeInFleet(fleet, 1, new HostTraits { IsTemporary = true });

        OthersAre(LastPointStep.Closed);
        Assert.Equal(LastPointStep.Refusing, Step);

        OthersAre(LastPointStep.Refusing);
        Assert.Equal(LastPointStep.None, Step);
    }

    private void StopAll(int number = 1) => Stop(number, "n1", "n2", "n3");

    private void Stop(int number, params string[] stopping)
    {
        node = new NodeInFleet(fleet, number, new HostTraits { IsTemporary = true });
        node.Stopping.UnionWith(stopping.Select(name => new NodeName(name)));
        node.Node.AllowLastPoint();
        node.Pass();
    }

    private void OthersAre(LastPointStep step)
    {
        foreach (var name in fleet.State.Nodes.Keys)
        {
            node.LastPoint[name] = step;
        }

        node.Pass();
    }

    private void End(bool isPublished)
    {
        node.Node.LastPointEnded(isPublished);
        node.Pass();
    }
}
