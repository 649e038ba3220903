using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.EndToEnd.Benchmarks.Mixed;

namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <summary>Checks that a read-only node does not slow the voters' puts, whether it is distant, paused or dead.
/// </summary>
/// <remarks>The baseline is a cluster that has no such node, so the node joins and is removed in every round. A
/// baseline is measured before and after each round, and the spread of these baselines is the noise.</remarks>
internal sealed class ReadOnlyRounds(DistantCluster cluster, ReadOnlyNode far, NetworkOptions options)
{
    private const string Without = "Without the node";
    private const string Distant = "Distant";
    private const string Paused = "Paused";
    private const string Dead = "Dead";

    /// <summary>A node in another site would take no processor time from the voters. This one gets what they leave.
    /// </summary>
    private const int Nice = 19;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan WarmUpAfterJoin = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan LagTime = TimeSpan.FromSeconds(4);

    private readonly PutLoad _load = new(cluster);
    private readonly List<(string State, Latency Puts)> _results = [];

    public static async Task RunAsync(
        DistantCluster cluster, ClusterShape voters, NetworkOptions options, ServerErrors errors, TextWriter output)
    {
        using var far = new ReadOnlyNode(cluster, voters, await cluster.SettleAsync());
        try
        {
            int[] numbers = [.. cluster.Nodes.Select(node => node.Number), far.Node.Number];
            await cluster.Delays.SetAsync(ReadOnlyNode.RoundTrip, numbers, far.Node.Number);
            var rounds = new ReadOnlyRounds(cluster, far, options);
            await rounds.MeasureTheNodeAsync();
            await rounds.MeasureTheVotersAsync();
            await rounds.JudgeAsync(output);
        }
        finally
        {
            errors.CheckLogs(far.Node);
        }
    }

    private static double Median(double[] figures)
    {
        double[] sorted = [.. figures.Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    /// <summary>This comes first, because it also warms the voters up for all that the rounds do.</summary>
    private async Task MeasureTheNodeAsync()
    {
        await far.JoinAsync();
        await _load.AtFullSpeedAsync(After(WarmUp));
        await _load.AtFixedRateAsync(far.MeasureReadsAsync());
        var lag = far.MeasureLagAsync(LagTime);
        await _load.AtFixedRateAsync(lag);
        cluster.Story.Say($"Lag at {PutLoad.PerSecond} puts/s: {await lag}");

        lag = far.MeasureLagAsync(LagTime);
        var rate = await _load.AtFullSpeedAsync(lag);
        cluster.Story.Say($"Lag with {PutLoad.Writers} writers at full speed, {rate:0} puts/s: {await lag}");

        far.Node.Signal(Signals.Kill);
        var missed = await _load.AtFixedRateAsync(After(options.PhaseTime));
        await CatchUpAsync("restart", missed.Length, far.Node.Start);
        far.Node.Signal(Signals.Kill);
        await far.RemoveAsync();
        rate = await _load.AtFullSpeedAsync(After(LagTime));
        cluster.Story.Say($"Without the node, which shares the voters' cores, these writers make {rate:0} puts/s.");
    }

    private async Task MeasureTheVotersAsync()
    {
        cluster.Story.Say($"The voters now get {PutLoad.PerSecond} puts/s, and {far.Node} runs with nice {Nice}.");
        var before = DistantCluster.Leaders(await cluster.Operator.StatusAsync());
        await MeasureAsync(Without);
        for (var round = 1; round <= options.Rounds; round++)
        {
            cluster.Story.Say($"Round {round} of {options.Rounds}");
            await far.JoinAsync();
            far.Node.Share(Nice);
            await _load.AtFixedRateAsync(After(WarmUpAfterJoin));
            await MeasureAsync(Distant);

            far.Node.Signal(Signals.Stop);
            var missed = await MeasureAsync(Paused);
            await CatchUpAsync("pause", missed.Count, () => far.Node.Signal(Signals.Continue));

            far.Node.Signal(Signals.Kill);
            await MeasureAsync(Dead);

            await far.RemoveAsync();
            await MeasureAsync(Without);
        }

        if (DistantCluster.Leaders(await cluster.Operator.StatusAsync()) is var after && after != before)
        {
            cluster.Story.Say($"A leader changed, which may have disturbed a round: {before}; then {after}");
        }
    }

    private async Task<Latency> MeasureAsync(string state)
    {
        var puts = Latency.Of(await _load.AtFixedRateAsync(After(options.PhaseTime)));
        _results.Add((state, puts));
        cluster.Story.Say($"{state}: {puts}");
        return puts;
    }

    private async Task CatchUpAsync(string cause, int missed, Action bringBack)
    {
        var catchingUp = far.CatchUpAsync(bringBack);
        await _load.AtFixedRateAsync(catchingUp);
        var seconds = (await catchingUp).TotalSeconds;
        cluster.Story.Say($"{far.Node} had missed {missed} puts, and caught up {seconds:0.00} s after the {cause}.");
    }

    private Task JudgeAsync(TextWriter output)
    {
        string[] states = [Without, Distant, Paused, Dead];
        string[] rows =
        [
            .. states.Select(state =>
                $"| {state} | {Judge(state, "p50", puts => puts.P50)} | {Judge(state, "p99", puts => puts.P99)} |"),
        ];
        return output.WriteLineAsync($"""

            The voters' puts, as the median of the rounds. The noise is the range of the baselines over their median.

            | Read-only node | p50 | Ratio | p99 | Ratio |
            |---|---|---|---|---|
            {string.Join('\n', rows)}

            """);
    }

    /// <returns>Two cells of the table.</returns>
    private string Judge(string state, string percentile, Func<Latency, double> figure)
    {
        var (baselines, median) = (FiguresOf(Without), Median(FiguresOf(state)));
        var noise = (baselines.Max() - baselines.Min()) / Median(baselines);
        var ratio = median / Median(baselines);
        if (ratio > 1 + noise)
        {
            cluster.Story.DidNotHold($"with a {state.ToLowerInvariant()} read-only node, the {percentile} of puts is"
                + $" {ratio:0.00} times that without it, and the noise is only {noise:0.00}");
        }

        return $"{median:0.00} ms | {ratio:0.00}{(state == Without ? $", noise {noise:0.00}" : "")}";

        double[] FiguresOf(string wanted) =>
            [.. _results.Where(result => result.State == wanted).Select(result => figure(result.Puts))];
    }

    private Task After(TimeSpan time) => Task.Delay(time, cluster.Stop);
}
