namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>One store, used in one way.</summary>
/// <param name="RunAsync">Loads it with so many callers for so long.</param>
/// <param name="CostsAsync">What its servers have used so far.</param>
internal sealed record Contender(
    string Name, Func<int, TimeSpan, Task<LoadResult>> RunAsync, Func<Task<ProcessCosts>> CostsAsync)
{
    /// <summary>Such a store compiles nothing while it serves, so a third of the warm-up is enough.</summary>
    public bool IsCompiledAhead { get; init; }
}

/// <param name="Builds">The current build, and the earlier one if there is one.</param>
internal sealed record Workload(string Name, Contender[] Builds);

/// <summary>Warms contenders up, and then measures them in turn. Copies of it share the results.</summary>
/// <param name="Time">Of one contender in one round.</param>
/// <param name="WarmUp">Of one contender. It takes longer while the rate still rises, or much is compiled.</param>
internal sealed record Rounds(int Count, TimeSpan Time, TimeSpan WarmUp, TextWriter Progress)
{
    private static readonly TimeSpan WindowMax = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan WarmUpMax = TimeSpan.FromSeconds(240);

    /// <summary>The share of the time that all processes of a warm contender together spend compiling.</summary>
    private const double CompilingMax = 0.05;

    /// <summary>Connections are opened, and threads woken, before a measurement.</summary>
    private static readonly TimeSpan LeadIn = TimeSpan.FromMilliseconds(300);

    public List<Row> Rows { get; } = [];

    public List<Finding> Findings { get; } = [];

    /// <returns>The outcomes with the last number of callers.</returns>
    public async Task<Dictionary<Contender, Outcome>> MeasureAsync(
        int[] callers, Workload[] workloads, Contender[] peers)
    {
        (string Title, Contender Contender)[] all =
        [
            .. workloads.SelectMany(workload => workload.Builds.Select(build => (workload.Name, build))),
            .. peers.Select(peer => (workloads[0].Name, peer)),
        ];
        foreach (var (title, contender) in all.Where(_ => WarmUp > TimeSpan.Zero))
        {
            await WarmUpAsync(title, contender, callers[callers.Length / 2]);
        }

        Dictionary<Contender, Outcome> outcomes = [];
        foreach (var count in callers)
        {
            outcomes = await AlternateAsync([.. all.Select(one => one.Contender)], count);
            foreach (var row in workloads.SelectMany(workload => RowsOf(workload, count, peers, outcomes)))
            {
                Rows.Add(row);
                await Progress.WriteLineAsync(PeersTable.LineOf(row));
            }
        }

        return outcomes;
    }

    private static IEnumerable<Row> RowsOf(
        Workload workload, int callers, Contender[] peers, Dictionary<Contender, Outcome> outcomes)
    {
        var alone = new Row(workload.Name, callers, outcomes[workload.Builds[0]], null, IsWithPeer: false);
        return peers.Concat(workload.Builds.Skip(1))
            .Select(other => alone with { Other = outcomes[other], IsWithPeer = peers.Contains(other) })
            .DefaultIfEmpty(alone);
    }

    private static bool IsRising(List<double> rates) =>
        rates.Count >= 6 && rates[^3..].Sum() > 1.1 * rates[^6..^3].Sum();

    private async Task WarmUpAsync(string workload, Contender contender, int callers)
    {
        var least = contender.IsCompiledAhead ? WarmUp / 3 : WarmUp;
        var window = WarmUp < WindowMax ? WarmUp : WindowMax;
        List<double> rates = [];
        List<TimeSpan> compiling = [];
        while (rates.Count * window < least
            || ((IsRising(rates)
                    || (compiling is [.., var then, _, _, var now] && now - then > 3 * window * CompilingMax))
                && rates.Count * window < WarmUpMax))
        {
            rates.Add((await contender.RunAsync(callers, window)).PerSecond);
            compiling.Add((await contender.CostsAsync()).Steps.Compiling);
        }

        var shown = string.Join(' ', rates.Select(rate => $"{rate:0}"));
        await Progress.WriteLineAsync($"{workload}, {contender.Name}, requests per second while warming up: {shown}");
    }

    private async Task<Dictionary<Contender, Outcome>> AlternateAsync(Contender[] contenders, int callers)
    {
        var outcomes = contenders.ToDictionary(contender => contender, contender => new Outcome(contender.Name, []));
        for (var round = 0; round < Count; round++)
        {
            foreach (var contender in round % 2 == 0 ? contenders : contenders.Reverse())
            {
                outcomes[contender].Samples.Add(await SampleAsync(contender, callers));
            }
        }

        return outcomes;
    }

    private async Task<Sample> SampleAsync(Contender contender, int callers)
    {
        await contender.RunAsync(callers, LeadIn);
        var before = await contender.CostsAsync();
        var (written, sends) = (DiskWrites.BytesSoFar(), StepCounts.SendsSoFar());
        var load = await contender.RunAsync(callers, Time);
        (written, sends) = (DiskWrites.BytesSoFar() - written, StepCounts.SendsSoFar() - sends);
        return new Sample(load, before, await contender.CostsAsync(), written, sends);
    }
}
