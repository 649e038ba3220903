namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>One contender's load in one round, and what it cost.</summary>
internal sealed record Sample(LoadResult Load, ProcessCosts Before, ProcessCosts After, long Written, long Sends);

/// <summary>One contender's rounds. Figures are medians, and costs are for one request.</summary>
internal sealed record Outcome(string Store, List<Sample> Samples)
{
    public double PerSecond => Median(Samples.Select(sample => sample.Load.PerSecond));

    public double P99Milliseconds => Median(Samples.Select(sample => sample.Load.P99Milliseconds));

    public double SlowestMilliseconds => Samples.Max(sample => sample.Load.SlowestMilliseconds);

    public double Microseconds => PerRequest(sample => sample.After.Microseconds - sample.Before.Microseconds);

    public double Allocated => Count(steps => steps.Allocated);

    public double Sends => PerRequest(sample => sample.Sends);

    public double Written => PerRequest(sample => sample.Written);

    public long Errors => Samples.Sum(sample => sample.Load.Errors);

    public double Count(Func<StepCounts, long> steps) =>
        PerRequest(sample => steps(sample.After.Steps) - steps(sample.Before.Steps));

    /// <summary>This rate over the other's, for each round.</summary>
    public IEnumerable<double> RatiosTo(Outcome other) =>
        Samples.Zip(other.Samples, (own, theirs) => own.Load.PerSecond / theirs.Load.PerSecond);

    public double RatioTo(Outcome other) => Median(RatiosTo(other));

    private static double Median(IEnumerable<double> figures)
    {
        double[] sorted = [.. figures.Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    private double PerRequest(Func<Sample, double> cost) =>
        Median(Samples.Select(sample => cost(sample) / sample.Load.Requests));
}

/// <summary>The current build beside a peer, beside the earlier build, or alone.</summary>
internal sealed record Row(string Workload, int Callers, Outcome Ours, Outcome? Other, bool IsWithPeer)
{
    public double Ratio => Ours.RatioTo(Other!);
}

/// <summary>A figure that is not a rate, and should be low.</summary>
/// <param name="Builds">The figure of the current build, and that of the earlier one if it ran.</param>
/// <param name="Tolerance">How far the figure may be above its goal.</param>
internal sealed record Finding(
    string What, double[] Builds, double? GoalMax = null, double? Etcd = null, double Tolerance = 0);
