using System.Diagnostics;
using ShardedKv.Core.Requests;
using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.EndToEnd.Benchmarks.Mixed;

namespace ShardedKv.EndToEnd.Benchmarks.Networks;

/// <summary>The mixed workload with moves and backups at each round trip: without faults, and then with broken links.
/// </summary>
internal static class DistantWorkload
{
    private const int BrokenMilliseconds = 4_000;

    /// <summary>The default deadline. The workload also uses far shorter ones, which are meant to expire.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    public static async Task RunAsync(DistantCluster cluster, BankOptions options)
    {
        var (story, stop, random) = (cluster.Story, cluster.Stop, new Random(options.Seed));
        var faults = new BankFaults(cluster.Nodes, new Outages(), new Random(options.Seed), story) { Abandoned = stop };
        var phase = "";
        var tally = new Tally(() => phase);
        await using var clients = await ApiClients.StartAsync(cluster.Nodes, tally, stop);
        foreach (var roundTrip in DistantCluster.RoundTrips)
        {
            phase = $"{roundTrip} ms";
            await cluster.DelayAsync(roundTrip);
            var before = DistantCluster.Leaders(await cluster.SettleAsync());
            tally.Answered = ReportFailure;
            await RunPhaseAsync(() => Task.Delay(options.Time, stop));
            tally.Answered = null;
            if (DistantCluster.Leaders(await cluster.Operator.StatusAsync()) is var after && after != before)
            {
                story.DidNotHold($"there was an election at {phase} without a fault: {before}; then {after}");
            }
        }

        // These come last, because leaders may move back for some time after a fault.
        foreach (var roundTrip in DistantCluster.RoundTrips)
        {
            phase = $"{roundTrip} ms, broken";
            await cluster.DelayAsync(roundTrip);
            await RunPhaseAsync(async () =>
            {
                await faults.BreakLinkAsync(bothWays: true, BrokenMilliseconds, stop);
                await faults.BreakLinkAsync(bothWays: false, BrokenMilliseconds, stop);
            });
        }

        tally.Lines().ToList().ForEach(story.Say);

        void ReportFailure(KvRequest request, TimeSpan deadline, KvReply reply)
        {
            if (deadline == Deadline && reply is OutcomeUnknown or { MaySendAgain: true })
            {
                story.DidNotHold(
                    $"a {request.GetType().Name} failed at {phase} without a fault: {reply}", $"{request}");
            }
        }

        async Task RunPhaseAsync(Func<Task> meanwhile)
        {
            var run = new MixedRun(options with { Seed = random.Next() }, clients, cluster.Folder, story)
            {
                Adjust = (_, workload) => workload with { Deadline = Deadline, ThinkMax = Deadline / 100 },
                CommandLineEvery = 2,
            };
            using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
            var (since, sent, pairs) = (Stopwatch.StartNew(), tally.Sent, 0);
            var working = Task.WhenAll(run.RunLanesAsync(end), OperateAsync());
            try
            {
                await meanwhile();
            }
            finally
            {
                await end.CancelAsync();
            }

            await working.WaitAsync(stop);
            story.Say($"{phase}: {run.Rounds} rounds, {tally.Sent - sent} requests, {pairs} moves and as many backups"
                + $" in {since.Elapsed.TotalSeconds:0} s");

            async Task OperateAsync()
            {
                do
                {
                    await Task.WhenAll(
                        cluster.Operator.TryAsync($"move at {phase}", () => cluster.Operator.MoveAnyAsync(random)),
                        cluster.Operator.TryAsync($"backup at {phase}", cluster.Operator.BackUpAsync));
                    pairs++;
                }
                while (await Pauses.PassAsync(3_000, end.Token));
            }
        }
    }
}
