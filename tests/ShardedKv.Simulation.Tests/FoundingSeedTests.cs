using ShardedKv.Simulation.Founding;
using ShardedKv.Simulation.Histories;

namespace ShardedKv.Simulation.Tests;

/// <summary>Worlds with more than one cluster.</summary>
public sealed class FoundingSeedTests
{
    [Fact]
    public void Only_the_established_cluster_goes_on()
    {
        for (var seed = 1UL; seed <= 200; seed++)
        {
            var failure = Record.Exception(new FoundingWorld(seed).Run);

            Assert.True(failure is null, $"{failure}; replay it with --cluster --seed {seed}");
        }
    }

    [Fact]
    public void No_history_stops_or_follows_another_against_the_rules()
    {
        for (var seed = 1UL; seed <= 1_000; seed++)
        {
            var failure = Record.Exception(new HistoryWorld(seed).Run);

            Assert.True(failure is null, $"{failure}; replay it with --cluster --seed {seed}");
        }
    }
}
