using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Routing;

public sealed class StableLeadersTests
{
    private static readonly GroupId Group = new(1);

    private readonly StableLeaders _leaders = new(TimeSpan.FromSeconds(1));

    [Fact]
    public void The_first_leader_that_is_heard_of_is_known_at_once()
    {
        Assert.True(Hear("n1", term: 3, at: 0));

        Assert.Equal("n1", Known);
    }

    [Fact]
    public void The_next_leader_is_known_once_it_is_still_named_after_a_second()
    {
        Hear("n1", term: 3, at: 0);

        Assert.True(Hear("n2", term: 4, at: 5_000));
        Assert.False(Hear("n2", term: 4, at: 5_999));
        Assert.Equal("n1", Known);

        Assert.False(Hear("n2", term: 4, at: 6_000));
        Assert.Equal("n2", Known);
    }

    [Fact]
    public void Who_led_for_a_moment_of_an_election_is_never_known()
    {
        Hear("n1", term: 3, at: 0);
        Hear("n2", term: 4, at: 5_000);
        Hear("n3", term: 5, at: 5_500);

        Hear("n3", term: 5, at: 6_400);
        Assert.Equal("n1", Known);

        Hear("n3", term: 5, at: 6_500);
        Assert.Equal("n3", Known);
    }

    /// <summary>Cut off from its group it does not know that another leads.</summary>
    [Fact]
    public void A_leader_of_an_older_term_is_not_heard()
    {
        Hear("n2", term: 4, at: 0);

        Assert.False(Hear("n1", term: 3, at: 5_000));

        Assert.Equal("n2", Known);
    }

    [Fact]
    public void What_is_known_is_another_instance_only_when_it_says_something_else()
    {
        Hear("n1", term: 3, at: 0);
        var before = _leaders.Known;

        Hear("n1", term: 3, at: 5_000);
        Hear("n1", term: 4, at: 6_000);
        Hear("n1", term: 4, at: 9_000);

        Assert.Same(before, _leaders.Known);
    }

    private string Known => _leaders.Known[Group].Value;

    private bool Hear(string node, long term, long at) =>
        _leaders.Observe(new GroupLeader(Group, new Term(term), new NodeName(node)), new MonotonicTime(at));
}
