namespace ShardedKv.Actors.Time;

/// <summary>What to add to this process's steady time to get a time of day. A reading takes a round trip, so only
/// bounds are known. They are in ticks.</summary>
internal readonly record struct ClockOffset(long Least, long Most)
{
    /// <summary>Healthy clocks drift apart by less than one part in so many.</summary>
    private const int DriftDivisor = 10_000;

    /// <summary>The median of the nodes' clocks. With an even number it spans both middle ones.</summary>
    /// <param name="before">The last result. It narrows the new one, so that neither a slow answer nor the loss of the
    /// node that broke a tie changes the time.</param>
    /// <param name="age">Of the last result.</param>
    /// <returns>The last result if too few nodes have answered.</returns>
    public static ClockOffset? Agree(ClockOffset[] answers, int nodes, ClockOffset? before, TimeSpan age)
    {
        if (answers.Length < Math.Clamp(nodes, 1, 2))
        {
            return before;
        }

        var least = answers.Select(answer => answer.Least).Order().ElementAt((answers.Length - 1) / 2);
        var most = answers.Select(answer => answer.Most).Order().ElementAt(answers.Length / 2);
        var drift = age.Ticks / DriftDivisor;
        return before is { } last
            ? new(Math.Clamp(last.Least - drift, least, most), Math.Clamp(last.Most + drift, least, most))
            : new ClockOffset(least, most);
    }
}
