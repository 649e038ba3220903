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
                var (operation, title) = (DocumentLoad.OperationOf(step, values), TitleOf(name, values));
                var builds = ours.As((build, nodes) => nodes.As(build, operation));
                await rounds.MeasureAsync(
                    options.Clients ?? Callers, [new(title, builds)], peers.As((peer, one) => one.As(peer, operation)));
                rounds.Findings.AddRange(GrowthOfCosts(rounds.Rows, name, options.Values[0], values));
            }

            await Task.WhenAll(all.Select(store => store.DoAsync(DocumentLoad.OperationOf("check", values))));
        }
    }

    private static string TitleOf(string workload, int values) => $"{workload}, {values:n0} values";

    /// <summary>One finding for each number of callers.</summary>
    private static IEnumerable<Finding> GrowthOfCosts(List<Row> rows, string workload, int fewest, int values)
    {
        return RowsWith(values).Where(_ => values > fewest).Zip(RowsWith(fewest), (large, small) => new Finding(
            $"{large.Workload}, {large.Callers} callers: processor time, times that with {fewest:n0}",
            [.. BuildsIn(large).Zip(BuildsIn(small), (more, fewer) => more.Microseconds / fewer.Microseconds)],
            GrowthOfCostMax));

        // The last row for a number of callers is that of the earlier build, if one runs.
        IEnumerable<Row> RowsWith(int size) => rows.Where(row => row.Workload == TitleOf(workload, size))
            .GroupBy(row => row.Callers, (_, ofCallers) => ofCallers.Last());

        static Outcome[] BuildsIn(Row row) =>
            row is { IsWithPeer: false, Other: { } earlier } ? [row.Ours, earlier] : [row.Ours];
    }
}
