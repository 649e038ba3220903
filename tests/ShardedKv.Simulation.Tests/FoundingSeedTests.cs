using ShardedKv.Simulation.Founding;

namespace ShardedKv.Simulation.Tests;

/// <summary>Worlds in which the only bootstrap node restarts with an empty disk.</summary>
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
}
