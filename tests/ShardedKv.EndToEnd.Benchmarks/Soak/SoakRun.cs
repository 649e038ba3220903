using System.Diagnostics;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.EndToEnd.Benchmarks.Bank;
using ShardedKv.EndToEnd.Benchmarks.Gaps;
using ShardedKv.EndToEnd.Benchmarks.Mixed;
using ShardedKv.MixedWorkload;

namespace ShardedKv.EndToEnd.Benchmarks.Soak;

/// <summary>Runs the mixed workload through all faults, rollouts and operator actions, and looks for leaks.</summary>
internal static class SoakRun
{
    /// <summary>Every wait is this long, so that a busy machine is not taken for a broken cluster.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    /// <summary>Buffers and files are small, so that they reach their limits early in the run, even at a low rate.
    /// The collector keeps little garbage, so that a process's memory follows what it really holds.</summary>
    public static readonly ClusterShape Shape = new()
    {
        Settings = folder => $$"""
            sharded-kv {
              groups = 4, shards = 12
              raft.tick = 50ms
              journal.segmented-log { segment-bytes = 6MiB, write-bytes-max = 5MiB }
              replica.compaction { entries-min = 512, tail-entries-max = 256 }
              store { memtable-bytes-max = 1MiB, node-cache-bytes-max = 8MiB }
              backup { target = "{{TargetIn(folder)}}", interval = 1m, keep-for = 4m, full-every = 4m }
            }
            """,
        Environment =
        [
            ("DOTNET_GCgen0size", "800000"), ("DOTNET_GCConserveMemory", "5"),
            ("DOTNET_ThreadPool_UnfairSemaphoreSpinLimit", "0"),
        ],
        FakesClocks = false,
        StartMax = Patience,
    };

    private const int ClientsPerRound = 4;
    private const int LargeValuesMax = 8;

    /// <returns>The exit code.</returns>
    public static Task<int> RunAsync(SoakOptions options, TextWriter output)
    {
        TestNetwork.Use("skv-soak", "10.231.79");
        return ClusterRun.RunAsync(
            "soak", options.Run, (nodes, _, folder, story, stop) => RunAsync(options, nodes, folder, story, stop),
            output, Shape);
    }

    private static string TargetIn(string folder) => Path.Combine(folder, "restore-points");

    private static async Task RunAsync(
        SoakOptions options, BankNode[] nodes, string folder, Story story, CancellationToken stop)
    {
        using var interrupted = stop.Register(() => story.DidNotHold("the run was interrupted"));
        using var errors = new ServerErrors(nodes, story);
        using var steps = new SoakSteps(nodes, folder, story, errors, options, stop);
        var largeValues = 0;
        var tally = new Tally(() => steps.Now)
        {
            Answered = (request, _, reply) =>
            {
                if (reply is Done && request is Put { Value.Length: > KvStoreObjects.PartBytes })
                {
                    Interlocked.Increment(ref largeValues);
                }
            },
        };
        await using var clients = await ApiClients.StartAsync(nodes[..SoakSteps.LastingHosts], tally, stop);
        var (since, time) = (Stopwatch.StartNew(), options.Run.Time);
        var run = new MixedRun(options.Run, clients, folder, story)
        {
            Lanes = 1,
            FailedRoundsMax = 100,
            CommandLineEvery = 20,
            Adjust = (_, workload) => Adjust(workload),
        };
        var usage = new ResourceUsage(nodes, TargetIn(folder), time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        end.CancelAfter(time);
        await Task.WhenAll(
            run.RunLanesAsync(end).WaitAsync(stop), steps.RunAsync(end.Token), WatchAsync());

        errors.CheckLogs();
        tally.Lines().ToList().ForEach(story.Say);
        story.Say($"--seed {options.Run.Seed}: {run.Rounds} rounds; {steps.Summary}");
        var isLong = time >= ResourceUsage.JudgedFrom;
        Action<string> complain = isLong ? line => story.DidNotHold(line) : line => story.Say($"(not judged) {line}");
        tally.Shortfalls(TimeSpan.Zero).Concat(steps.Omissions).ToList().ForEach(complain);
        usage.Judge(story.Say, complain);

        // The parts of a deleted large value stay for an hour, so there are only a few, early in the run.
        WorkloadOptions Adjust(WorkloadOptions workload) => workload with
        {
            ThinkMax = TimeSpan.FromSeconds(2.0 * ClientsPerRound / options.Rate),
            DurationMax = TimeSpan.FromSeconds(10),
            Patience = Patience,
            StalenessSlack = TimeSpan.FromSeconds(5),
            LargePercent = since.Elapsed < time / 4 && largeValues < LargeValuesMax ? workload.LargePercent : 0,
        };

        async Task WatchAsync()
        {
            var minutes = 0;
            while (await Pauses.PassAsync(usage.IntervalMilliseconds, end.Token))
            {
                usage.Sample(since.Elapsed, tally.Sent);
                if (since.Elapsed.TotalMinutes >= minutes + 1)
                {
                    minutes = (int)since.Elapsed.TotalMinutes;
                    story.Say($"minute {minutes}: {run.Rounds} rounds, {tally.Sent} requests, {steps.Count} steps,"
                        + $" {story.Faults.Count} failures; {usage.Latest};"
                        + $" checker {Environment.WorkingSet >> 20} MiB");
                }
            }
        }
    }
}
