using ShardedKv.Cli.Bench;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>The parts that measure applications with embedded nodes.</summary>
internal sealed class EmbeddedParts(PeersOptions options, TestFolder folder, Rounds rounds)
{
    /// <summary>A caller that starves does so only until its round ends, so these rounds are longer.</summary>
    private const int TransferTimeFactor = 4;

    private static readonly (string Part, string Name)[] Calls =
    [
        ("typed-put", Goal.TypedPut), ("ask-put", Goal.AskPut), ("request-put", "AskAsync put at one embedded node"),
        ("typed-get", Goal.TypedGet), ("ask-get", Goal.AskGet), ("request-get", "AskAsync get at one embedded node"),
    ];

    public async Task RunOneNodeAsync()
    {
        using Started<LoadProcess> ours = [], kahuna = [];
        await ours.AddEachAsync(options.Builds, build => StartOneNodeAsync(build, "one-node"));
        if (options.HasPeers)
        {
            await kahuna.AddAsync("Kahuna", () =>
                LoadProcess.StartAsync(options.Kahuna!, [folder.Sub("kahuna")], Build.Current.Variables));
        }

        await ours.ForEachAsync(node => node.DoAsync("fill"));
        await kahuna.ForEachAsync(node => node.DoAsync("fill"));
        foreach (var calls in Calls.Where(call => options.HasAny(call.Part)).GroupBy(call => call.Part.Split('-')[1]))
        {
            await rounds.MeasureAsync(
                options.Clients ?? [256],
                [.. calls.Select(call => new Workload(call.Name, ours.As((name, node) => node.As(name, call.Part))))],
                kahuna.As((name, node) => node.As(name, calls.Key)));
        }
    }

    public async Task RunThreeNodesAsync()
    {
        using Started<EmbeddedNodes> ours = [];
        await ours.AddEachAsync(
            options.Builds, build => EmbeddedNodes.StartAsync(build, folder.Sub($"three-nodes-{build.Name}")));
        await options.RunIfAnyAsync(() => CompareWithEtcdAsync(ours), "cluster");
        await options.RunIfAnyAsync(() => MeasureTransfersAsync(ours), "transfers");
    }

    /// <param name="where">Says in which shards the keys with the prefix are.</param>
    public async Task RunQueueAsync(string where, string prefix)
    {
        using Started<LoadProcess> ours = [];
        await ours.AddEachAsync(options.Builds, build => StartOneNodeAsync(build, $"queue {where}"));
        await ours.ForEachAsync(node => node.DoAsync($"queue-fill-{prefix}"));
        var before = await ReadHeadAsync(rounds, "first", $"Head of a queue {where}");
        await ours.ForEachAsync(node => node.DoAsync($"queue-delete-{prefix}"));

        // A second warm-up would hide how slow the head is right after the deletes.
        var title = $"Head of a queue {where} after {QueueLoad.Deletes:n0} deletes";
        var after = await ReadHeadAsync(rounds with { WarmUp = TimeSpan.Zero }, "next", title);
        rounds.Findings.Add(new Finding(
            $"{title}, times its time before them", [.. before.Zip(after, (one, other) => one.RatioTo(other))]));

        async Task<Outcome[]> ReadHeadAsync(Rounds plan, string step, string workload)
        {
            var builds = ours.As((name, node) => node.As(name, $"queue-{step}-{prefix}"));
            var outcomes = await plan.MeasureAsync([1], [new(workload, builds)], []);
            return [.. builds.Select(build => outcomes[build])];
        }
    }

    private Task<LoadProcess> StartOneNodeAsync(Build build, string name) =>
        build.StartAsync(["one-node", folder.Sub($"{name}-{build.Name}")]);

    private async Task CompareWithEtcdAsync(Started<EmbeddedNodes> ours)
    {
        using Started<Servers> etcd = [];
        if (options.HasPeers)
        {
            await etcd.AddAsync(
                Servers.Etcd, () => Servers.StartAsync(null, folder.Sub("etcd-beside-embedded"), hasSlowSyncs: false));
        }

        await rounds.MeasureAsync(
            options.Clients ?? [256],
            [new("PutAsync at three embedded nodes", ours.As((name, nodes) => nodes.As(name, "typed-put")))],
            etcd.As((name, servers) => servers.As(name, BenchOperation.Put)));
    }

    private async Task MeasureTransfersAsync(Started<EmbeddedNodes> ours)
    {
        var builds = ours.As((name, nodes) => nodes.AsSpread(name, "transfer"));
        var outcomes = await (rounds with { Time = TransferTimeFactor * rounds.Time })
            .MeasureAsync([16], [new("TransactAsync on 8 accounts", builds)], []);
        var auditors = ours.As((name, nodes) => nodes.AsOneAmong(name, "audit", "transfer"));
        await (rounds with { Time = TransferTimeFactor * rounds.Time, WarmUp = TimeSpan.Zero })
            .MeasureAsync([16], [new("A transaction of 20 ms over all 8 accounts beside those", auditors)], []);
        await ours.ForEachAsync(nodes => nodes.First.DoAsync("check-balances"));
        rounds.Findings.Add(new Finding(
            "The slowest transfer of 16 callers on 8 accounts, s",
            [.. builds.Select(build => outcomes[build].SlowestMilliseconds / 1000)], GoalMax: 1));
    }
}
