namespace ShardedKv.Simulation.Mutations;

/// <summary>What a campaign, or unit tests, said to a mutant.</summary>
internal abstract record MutantVerdict
{
    private MutantVerdict()
    {
    }

    /// <param name="Property">The check that noticed.</param>
    /// <param name="Seeds">How many it took; null when the process did not live to tell, and of unit tests.</param>
    public sealed record Found(string Property, long? Seeds, string Sentence) : MutantVerdict;

    /// <param name="Seeds">That were clean.</param>
    public sealed record Survived(long Seeds) : MutantVerdict;
}
