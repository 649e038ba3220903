using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Controller;

/// <summary>How long nodes are gone, as a controller that looks once a second counts it.</summary>
public sealed class NodeAbsencesTests
{
    private static readonly NodeName First = new("n1");
    private static readonly NodeName Second = new("n2");

    private readonly NodeAbsences _absences = new();
    private long _now = 7_000_000;

    [Fact]
    public void It_counts_from_the_first_look_that_misses_a_node_and_anew_when_it_was_there()
    {
        Look(1_000);
        Look(1_000, First);
        Look(900, First, Second);
        Look(600, First, Second);
        Assert.Equal((1_500, 600), (GoneFor(First), GoneFor(Second)));

        Look(1_000, Second);
        Look(1_000, First, Second);
        Assert.Equal((0, 2_600), (GoneFor(First), GoneFor(Second)));
    }

    [Fact]
    public void A_node_that_was_away_is_back_for_a_minute_and_then_as_if_it_had_always_been_there()
    {
        Look(1_000, First);
        Look(1_000, First, Second);
        Assert.Empty(_absences.BackFor);

        Look(1_000, Second);
        Look(700, Second);
        Assert.Equal(700, Assert.Single(_absences.BackFor).Value.TotalMilliseconds);

        Look(1_000, First);
        Assert.Equal(Second, Assert.Single(_absences.BackFor).Key);

        for (var second = 0; second < 60; second++)
        {
            Look(1_000);
        }

        Assert.Equal(First, Assert.Single(_absences.BackFor).Key);
        Look(1_000);
        Assert.Empty(_absences.BackFor);
    }

    /// <summary>All processes of a cluster stood still: on machines that slept, say. Each finds the others silent for as long.</summary>
    [Fact]
    public void An_hour_in_which_it_did_not_look_counts_as_the_second_between_two_looks()
    {
        Look(1_000, First);
        Look(1_000, First);

        Look(3_600_000, First, Second);

        Assert.Equal((2_000, 0), (GoneFor(First), GoneFor(Second)));
    }

    private void Look(long later, params NodeName[] away) => _absences.Look(new MonotonicTime(_now += later), away);

    private double GoneFor(NodeName node) => _absences.GoneFor[node].TotalMilliseconds;
}
