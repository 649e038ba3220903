using System.Diagnostics;
using ShardedKv.Actors.Status;
using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.Linearizability.Checking;
using ShardedKv.MixedWorkload;
using ShardedKv.MixedWorkload.Clients;

namespace ShardedKv.EndToEnd.Benchmarks.Mixed;

/// <summary>Runs rounds of the mixed workload against real processes through every API, while nodes fail and shards
/// move.</summary>
internal sealed class MixedRun(BankOptions options, ApiClients clients, string folder, Story story)
{
    public const string Usage = """
        mixed [--minutes 10] [--data DIR] [--seed N]

        The cluster of 'bank'. Clients send random requests of every kind to the same few keys through a client node,
        ShardedKv.Client and skv, while nodes are killed, suspended, cut off and partitioned and shards move. A
        reference model judges every reply. Exit code 1: a wrong reply, a status 500, a crash, or too few requests of
        some kind succeeded; the data, the logs and the history of each failed round stay. Linux, as root.
        """;

    private const int ReportMilliseconds = 10_000;

    /// <summary>Makes the keys of this run new, even in the data of an earlier one.</summary>
    private readonly string _name = $"{Guid.NewGuid():n}"[..6];

    private int _rounds;
    private int _failed;

    /// <summary>Rounds that run at once, so that one goes on while another waits for its last replies.</summary>
    public int Lanes { get; init; } = 2;

    /// <summary>The run ends early after so many rounds have failed.</summary>
    public int FailedRoundsMax { get; init; } = 10;

    /// <summary>Changes the options of the round with this number.</summary>
    public Func<int, WorkloadOptions, WorkloadOptions> Adjust { get; init; } = (_, workload) => workload;

    /// <summary>One in so many rounds of the first lane has skv among its clients.</summary>
    public int CommandLineEvery { get; init; } = 1;

    public int Rounds => _rounds;

    /// <summary>Runs rounds until the end is requested, which it does itself if too many fail.</summary>
    public Task RunLanesAsync(CancellationTokenSource end) =>
        Task.WhenAll(Enumerable.Range(0, Lanes).Select(lane => Task.Run(() => RunLaneAsync(lane, end))));

    /// <returns>The exit code.</returns>
    public static Task<int> RunAsync(BankOptions options, TextWriter output) => ClusterRun.RunAsync(
        "mixed", options,
        (nodes, status, folder, story, stop) => RunAsync(options, nodes, status, folder, story, stop), output);

    private static async Task RunAsync(
        BankOptions options, BankNode[] nodes, ClusterStatus status, string folder, Story story, CancellationToken stop)
    {
        var outages = new Outages();
        var faults = new BankFaults(nodes, outages, new Random(options.Seed + 1_000), story);
        var tally = new Tally(() => faults.Kind);
        using var errors = new ServerErrors(nodes, story);
        await using var clients = await ApiClients.StartAsync(nodes, tally, stop);
        using var over = new CancellationTokenSource();
        using var mover =
            new BankClient([.. nodes.Select(node => node.Address)], 0, new Waits(outages, story), over.Token);
        var moves = new RandomMoves(mover, status, new Random(options.Seed + 1_001), story);
        var run = new MixedRun(options, clients, folder, story);

        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var began = Stopwatch.GetTimestamp();
        var disturbing = DisturbAsync(faults, options, end, stop);
        var moving = moves.RunAsync(end.Token);
        var asking = run.RunLanesAsync(end);
        while (await Pauses.PassAsync(ReportMilliseconds, end.Token))
        {
            story.Say($"{run._rounds} rounds, {tally.Sent} requests; {faults.Now}");
        }

        await Task.WhenAll(disturbing, asking);
        over.CancelAfter(TimeSpan.FromMinutes(1));
        await moving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        errors.CheckLogs();
        tally.Lines().ToList().ForEach(story.Say);
        story.Say(
            $"--seed {options.Seed}: {run._rounds} rounds; nodes: {faults.Summary}; {moves.Done} moves of shards");
        tally.Shortfalls(Stopwatch.GetElapsedTime(began)).ToList().ForEach(sentence => story.DidNotHold(sentence));
        if (moves.Done == 0 || !moving.IsCompletedSuccessfully)
        {
            story.DidNotHold("no shard was moved, or a move was never answered", $"{moving.Exception}");
        }
    }

    /// <summary>Goes through all kinds of fault in a new order each time, and then ends the run. The first pass is
    /// always finished, so that even the shortest run has every kind.</summary>
    private static async Task DisturbAsync(
        BankFaults faults, BankOptions options, CancellationTokenSource end, CancellationToken stop)
    {
        var random = new Random(options.Seed + 1_002);
        var began = Stopwatch.GetTimestamp();
        Func<int, CancellationToken, Task>[] kinds =
            [faults.KillAsync, faults.SuspendAsync, faults.CutOffAsync, faults.PartitionAsync];
        try
        {
            for (var pass = 0; !IsOver(pass); pass++)
            {
                random.Shuffle(kinds);
                foreach (var fault in kinds.TakeWhile(_ => !IsOver(pass)))
                {
                    await Pauses.PassAsync(random.Next(1_000, 4_000), end.Token);
                    await fault(random.Next(1_000, pass == 0 ? 4_000 : 10_000), end.Token);
                }
            }

            // Clients also meet the cluster as the last fault has left it.
            await Pauses.PassAsync(2_000, stop);
        }
        finally
        {
            await end.CancelAsync();
        }

        bool IsOver(int pass) =>
            end.IsCancellationRequested || (pass > 0 && Stopwatch.GetElapsedTime(began) >= options.Time);
    }

    private async Task RunLaneAsync(int lane, CancellationTokenSource end)
    {
        for (var number = lane; !end.IsCancellationRequested; number += Lanes)
        {
            // One skv at a time: each start of the program takes the processor for longer than many requests.
            var withCommandLine = lane == 0 && ((number / Lanes) + 1) % CommandLineEvery == 0;
            if (await RunRoundAsync(number, withCommandLine) is { } failure)
            {
                var file = Path.Combine(folder, $"round-{_name}-{number}.txt");
                await File.WriteAllTextAsync(file, failure.Report);
                story.DidNotHold($"round {number}: {failure.Sentence} See {file}");
                if (Interlocked.Increment(ref _failed) >= FailedRoundsMax)
                {
                    await end.CancelAsync();
                }
            }

            Interlocked.Increment(ref _rounds);
        }
    }

    /// <returns>Null: the model explains every reply.</returns>
    private async Task<(string Sentence, string Report)?> RunRoundAsync(int number, bool withCommandLine)
    {
        var seed = unchecked(options.Seed + (number * 7_919));
        var workload = new WorkloadOptions(seed, $"{_name}-{number}/", clients.ShardOf)
        {
            RequestsPerClient = 100,
            DurationMax = TimeSpan.FromSeconds(5),
            Deadline = TimeSpan.FromSeconds(4),
            LargeBytes = Core.Keys.StoreLimits.ValueBytesCeiling + 1,
            SharesTokens = true,
            ClockSlack = TimeSpan.FromMilliseconds(50),
            StalenessSlack = TimeSpan.FromMilliseconds(500),
        };
        var (members, observer) = clients.OfRound(number / Lanes, withCommandLine);
        var names = "Clients, from c1 on: " + string.Join(", ", members.Select(member => member.Api));
        try
        {
            var judgement = await new Round(Adjust(number, workload), new SystemClock(), members, observer).RunAsync();
            return judgement.Verdict == Verdict.Ok
                ? null
                : (judgement.Explanation.Split('\n')[0], $"{names}\n{judgement.Report()}");
        }
        catch (Exception failure)
        {
            // Whatever a client throws is a finding, and the other rounds go on.
            return (failure.Message.Split('\n')[0], $"{names}\n{failure}");
        }
    }
}
