namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Collections at three embedded nodes beside PostgreSQL and Marten, each with two standbys.</summary>
internal static class CollectionsPart
{
    /// <summary>Their goals are ratios to PostgreSQL with 1, 32 and 256 callers.</summary>
    public static readonly (string Step, string Name, double[] Goals)[] Workloads =
    [
        ("put", "Put a value and change an indexed field", [0.7, 1, 1.5]),
        ("find", "Find the ten values of one customer", [0.5, 1, 1.5]),
        ("range", "The first twenty of a range, descending", [0.5, 1, 1.5]),
        ("get", "Get by ID", [0.55, 2, 5.4]),
        ("transfer", "TransactAsync on two of 10,000 accounts", [0.5, 1, 1.5]),
    ];

    public static readonly int[] Callers = [1, 32, 256];

    private const double GrowthOfCostMax = 1.5;

    public static async Task RunAsync(PeersOptions options, TestFolder folder, Rounds rounds)
    {
        using Started<EmbeddedNodes> ours = [];
        using Started<LoadProcess> peers = [];
        await ours.AddEachAsync(
            options.Builds, build => EmbeddedNodes.StartAsync(build, folder.Sub($"collections-{build.Name}")));
        if (options.HasPeers)
        {
            await peers.AddAsync(Goal.PostgresWithStandbys, () => Build.Current.StartAsync(["documents"]));
            await peers.AddAsync("Marten", () => Build.Current.StartAsync(["marten", options.Marten!]));
        }

        LoadProcess[] all = [.. ours.Select(one => one.Store.First), .. peers.Select(one => one.Store)];
        var smallest = new Dictionary<string, Outcome[]>();
        foreach (var values in options.Values)
        {
            foreach (var store in all)
            {
                for (var filled = 0; filled < values; filled += DocumentLoad.FilledAtOnce)
                {
                    await store.DoAsync(DocumentLoad.OperationOf("fill", values));
                }
            }

            foreach (var (step, name, _) in Workloads.Where(one => options.HasAny($"collections-{one.Step}")))
            {
                var (operation, title) = (DocumentLoad.OperationOf(step, values), $"{name}, {values:n0} values");
                var builds = ours.As((build, nodes) => nodes.As(build, operation));
                var outcomes = await rounds.MeasureAsync(
                    options.Clients ?? Callers, [new(title, builds)], peers.As((peer, one) => one.As(peer, operation)));
                Outcome[] own = [.. builds.Select(build => outcomes[build])];
                if (!smallest.TryAdd(step, own))
                {
                    rounds.Findings.Add(new Finding(
                        $"{title}: processor time, times that with {options.Values[0]:n0}",
                        [.. own.Zip(smallest[step], (large, small) => large.Microseconds / small.Microseconds)],
                        GrowthOfCostMax));
                }
            }

            await Task.WhenAll(all.Select(store => store.DoAsync(DocumentLoad.OperationOf("check", values))));
        }
    }
}
